package io.wgfabric.simulation.simulator;

import java.util.SplittableRandom;

/** Runs every live member's threads once per round, after delivering its messages. Partitions stay in effect. */
record RoundRobinScheduler(SimulatedCluster cluster, SplittableRandom random) {
    /** The simulated duration of a round. A message arrives in the round in which it was sent or in the next. */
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
