package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.RaftCore.Role;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests failover time and leader stability on fast and slow networks and hosts. */
class ElectionTimingTest {
    private static final RaftSettings SETTINGS = RaftSettings.defaults();
    private static final RaftSettings FIXED = SETTINGS.withFixedTiming(300, 60);
    private static final int SEEDS = 12;

    /** Returns the longest outage after killing the leader, across all seeds. */
    private static long worstOutage(int members, long delay) {
        long worst = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            InMemoryRaftCluster cluster = new InMemoryRaftCluster(members, SETTINGS, delay, seed);
            cluster.run(5_000);
            assertNotEquals("", cluster.leader(), "seed " + seed);
            cluster.getAndResetLongestOutage();
            cluster.kill(cluster.leader());
            cluster.run(5_000);
            worst = Math.max(worst, cluster.getAndResetLongestOutage());
        }
        return worst;
    }

    @Test
    void replacesKilledLeaderWithinTwoMinimumTimeouts() {
        long limit = 2 * SETTINGS.electionMillis() + 50;
        assertTrue(worstOutage(3, 1) <= limit);
        assertTrue(worstOutage(5, 1) <= limit);
    }

    @Test
    void failoverTimeScalesWithLatency() {
        long worst = worstOutage(3, 75);
        assertTrue(worst <= 1_500, "outage at 150 ms round-trip time: " + worst + " ms");
        worst = worstOutage(3, 250);
        assertTrue(worst <= 5_000, "outage at 500 ms round-trip time: " + worst + " ms");
    }

    private static int electionsUnderCpuStarvation(RaftSettings settings) {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(3, settings, 2, 1);
        SplittableRandom random = new SplittableRandom(1);
        cluster.run(3_000);
        cluster.getAndResetElections();
        for (long remainingMillis = 5 * 60_000; remainingMillis > 0; ) {
            for (String id : cluster.members()) {
                if (random.nextInt(10) == 0) {
                    cluster.pause(id, random.nextInt(800));
                }
            }
            long millis = 100L + random.nextInt(200);
            cluster.run(millis);
            remainingMillis -= millis;
        }
        return cluster.getAndResetElections();
    }

    @Test
    void adaptiveTimeoutReducesElectionsUnderCpuStarvation() {
        int fixed = electionsUnderCpuStarvation(FIXED);
        int adaptive = electionsUnderCpuStarvation(SETTINGS);
        assertTrue(fixed >= 10, "too few elections with fixed timing to show starvation: " + fixed);
        assertTrue(
                4 * adaptive <= fixed, adaptive + " elections with adaptive timing, " + fixed + " with fixed timing");
    }

    /**
     * Tests that a leadership transfer does not raise the election timeout. Every upgrade transfers leadership, and
     * must not make later outages longer.
     */
    @Test
    void losingLeaderAfterTransferDoesNotRaiseTimeout() {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(5, SETTINGS, 1, 4);
        cluster.run(5_000);
        String first = cluster.leader();
        cluster.transferLeadership();
        cluster.run(500);
        assertNotEquals(first, cluster.leader());
        cluster.kill(cluster.leader());
        cluster.run(1_500);
        assertNotEquals("", cluster.leader());
        for (String id : cluster.members()) {
            assertEquals(SETTINGS.electionMillis(), cluster.core(id).electionMillis(), id);
        }
    }

    @Test
    void timeoutReturnsToMinimumAfterPausesStop() {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(3, SETTINGS, 1, 3);
        cluster.run(3_000);
        for (int i = 0; i < 20; i++) {
            cluster.pause(cluster.leader(), 280);
            cluster.run(500);
        }
        assertTrue(cluster.members().stream()
                .anyMatch(id -> cluster.core(id).electionMillis() > SETTINGS.electionMillis()));
        cluster.run(200 * SETTINGS.electionMillis());
        for (String id : cluster.members()) {
            assertEquals(SETTINGS.electionMillis(), cluster.core(id).electionMillis(), id);
        }
    }

    /** Tests that a long process pause does not start an election. With fixed instead of adaptive timeouts, it does. */
    @Test
    void localPauseDoesNotCountTowardElectionTimeout() {
        for (RaftSettings settings : List.of(SETTINGS, FIXED)) {
            PersistentRaftState state = InMemoryRaftCluster.initialState(List.of("a", "b", "c"));
            RaftCore core = new RaftCore("a", settings, bound -> 0, state);
            RaftMessage heartbeat = new RaftMessage.AppendRequest(2, 0, 1, 1, 1, List.of());
            core.step(0, List.of(new RaftEvent.MessageReceived("b", heartbeat)));
            core.step(60_000, List.of());
            assertSame(settings.equals(FIXED) ? Role.PRE_CANDIDATE : Role.FOLLOWER, core.role());
        }
    }
}
