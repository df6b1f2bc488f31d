package io.wgfabric.simulation.world;

import io.wgfabric.core.log.Replica;
import io.wgfabric.core.state.State;

/** A replica whose state the checkers can compare. */
interface WorldReplica extends Replica {

    /** Returns a number that stands for the state. */
    long digest();

    /** Returns the fabric's state; an empty one where there is no fabric. */
    default State state() {
        return State.empty();
    }

    @Override
    default void onHalt(Throwable cause) {
        // the world sees the cause first
    }
}
