package io.wgfabric.simulation.simulator;

/**
 * One step of a simulation, such as a message delivery or an injected fault. Each action has its own seed, so it
 * behaves the same when shrinking removes other actions.
 */
public record SimulationAction(Kind kind, long seed) {

    /** The types of simulation action. */
    public enum Kind {
        /** Delivers some messages to a member. */
        DELIVER,
        /** Runs a member's timers. */
        TICK,
        /** Submits client commands to a member. */
        SUBMIT,
        /** Submits a linearizable read to a member. */
        READ,
        /** Adds or removes a voter. */
        CHANGE,
        SNAPSHOT,
        /** Requests a leadership transfer. */
        TRANSFER,
        /** Kills a process, possibly with a power failure. */
        CRASH,
        START,
        /** Partitions the network in one or both directions. */
        CUT,
        HEAL,
        /** Makes an upcoming disk operation fail. */
        DISK_ERROR,
        /** Destroys a member's disk and adds a new member with an empty disk. */
        REPLACE,
        /** Erases a member's disk. The member restarts with the same ID. */
        WIPE,
        /** Skews a member's wall clock by seconds to decades, or corrects it. */
        CLOCK,
        /** Holds a partition that leaves a majority connected, and checks that the majority makes progress. */
        ENDURE,
        /** Forces an election while only a subset of the members exchanges messages. */
        ELECT,
        /** Submits commands to an isolated leader, which may then crash. */
        LONE_LEADER,
        /** Makes an agent receive an update, switch managers or restart. */
        AGENT
    }
}
