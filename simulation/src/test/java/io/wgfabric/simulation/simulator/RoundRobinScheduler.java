package io.wgfabric.simulation.simulator;

import java.util.SplittableRandom;

/**
 * Runs the simulated Raft members in round-robin order. In its turn, a running member receives its messages and then
 * runs its threads. Partitions stay in effect.
 */
record RoundRobinScheduler(SimulatedCluster cluster, SplittableRandom random) {
    /** The simulated time per scheduling round. A message arrives in the round in which it was sent or in the next. */
    static final int ROUND_MILLIS = 7;

    void runRound() {
        cluster.advanceTime(ROUND_MILLIS);
        for (SimulatedRaftMember member : cluster.members()) {
            member.run(0, random, process -> {
                process.tick();
                for (int i = cluster.network.pendingCount(member.id()); i > 0; i--) {
                    SimulatedNetwork.InFlightMessage message =
                            cluster.network.poll(member.id(), cluster.ids(), random, false, false);
                    if (message != null) {
                        process.receive(message);
                    }
                }
                process.step();
                process.apply();
                process.writeSnapshot();
            });
        }
        cluster.clients.runPendingChecks();
    }
}
