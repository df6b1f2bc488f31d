package io.wgfabric.jgroups.scenario;

/** Thrown through a member's code to simulate its process being killed or halting. */
final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1;

    SimulatedCrash(String member) {
        super(member, null, false, false);
    }
}
