package io.wgfabric.simulation.simulator;

/**
 * One step of a simulation, such as a message delivery or a fault. It has its own seed, so that it behaves the same
 * when other actions are removed.
 */
public record SimulationAction(Kind kind, long seed) {

    public enum Kind {
        DELIVER,
        TICK,
        SUBMIT,
        /** Submits a linearizable read to a member. */
        READ,
        /** Adds or removes a voter. */
        CHANGE_VOTERS,
        SNAPSHOT,
        TRANSFER,
        /** Kills a Raft member's process. The crash may also simulate a power failure. */
        CRASH,
        START,
        /** Partitions the network in one or both directions. */
        PARTITION,
        HEAL,
        DISK_ERROR,
        /** Destroys a member's disk and adds a new member with an empty disk. */
        REPLACE,
        /** Erases a member's disk. The member restarts with the same ID. */
        WIPE,
        /** Skews a member's wall clock by seconds to decades, or corrects it. */
        CLOCK,
        /** Keeps a network partition in place for a long time. The connected majority must still make progress. */
        LONG_PARTITION,
        /** Forces a Raft election among a subset of the members. Only that subset exchanges messages. */
        ELECT,
        /** Submits commands to an isolated leader, which may then crash. */
        ISOLATED_LEADER,
        /** Makes an agent receive an update, switch managers or restart. */
        AGENT
    }
}
