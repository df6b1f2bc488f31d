package io.wgfabric.simulation.simulator;

import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.core.state.model.FabricState;

/** A replica that exposes its state to the simulator's invariant checkers. */
interface SimulatedReplica extends ReplicatedStateMachine {

    long digest();

    /** Returns the state of the real state machine, or an empty state if this replica does not run it. */
    default FabricState state() {
        return FabricState.empty();
    }

    @Override
    default void onHalt(Throwable cause) {
        // The simulator has already observed the cause.
    }
}
