package io.wgfabric.simulation.simulator;

import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.core.state.model.FabricState;

/** A replica that exposes its state to the simulator's invariant checkers. */
interface SimulatedReplica extends ReplicatedStateMachine {

    long digest();

    /** Returns this replica's cluster state. Empty if the replica does not run the real state machine. */
    default FabricState state() {
        return FabricState.empty();
    }

    @Override
    default void onHalt(Throwable cause) {
        // The simulator has already observed the cause.
    }
}
