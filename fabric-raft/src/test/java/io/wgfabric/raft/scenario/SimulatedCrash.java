package io.wgfabric.raft.scenario;

/** An error that simulates the crash of a Raft member. It stands for a killed or halted process. */
final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1;

    SimulatedCrash(String member) {
        super(member, null, false, false);
    }
}
