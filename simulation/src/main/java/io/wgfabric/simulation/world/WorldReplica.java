package io.wgfabric.simulation.world;

import io.wgfabric.core.log.Replica;
import io.wgfabric.core.state.FabricState;

/** A replica whose state the checkers can compare. */
interface WorldReplica extends Replica {

    /** Returns a number that stands for the state. */
    long digest();

    /** Returns the fabric's state; an empty one where there is no fabric. */
    default FabricState state() {
        return FabricState.empty();
    }

    @Override
    default void onHalt(Throwable cause) {
        // the world sees the cause first
    }
}
