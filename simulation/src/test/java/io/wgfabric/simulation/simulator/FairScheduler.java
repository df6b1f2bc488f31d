package io.wgfabric.simulation.simulator;

import java.util.SplittableRandom;

/**
 * A round-robin scheduler that delivers all pending messages to each live member and runs each of its threads once per
 * round. Network partitions stay in effect.
 */
final class FairScheduler {
    /** The simulated duration of a round. A message arrives in the round in which it was sent or in the next. */
    static final int ROUND_MILLIS = 7;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;

    FairScheduler(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    void runRound() {
        cluster.advanceTime(ROUND_MILLIS);
        for (SimulatedRaftMember member : cluster.members()) {
            member.run(0, random, process -> {
                process.tick();
                for (int i = cluster.network().pendingCount(member.id()); i > 0; i--) {
                    SimulatedNetwork.InFlightMessage message =
                            cluster.network().poll(member.id(), cluster.ids(), random, false, false);
                    if (message != null) {
                        process.receive(message);
                    }
                }
                process.step();
                process.apply();
                process.writeSnapshot();
            });
        }
        cluster.clients().runPendingChecks();
    }
}
