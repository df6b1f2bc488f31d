package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the slower heartbeats of a leader that has nothing to replicate. */
class IdleLeaderTest {
    private static final RaftSettings SETTINGS = RaftSettings.defaults();
    private static final long INTERVAL = SETTINGS.idleHeartbeatMillis();
    private static final long FAILOVER_MILLIS = 2 * SETTINGS.electionMillis() + 50;

    /** Returns idle clusters, each at another point between two heartbeats. */
    static Stream<InMemoryRaftCluster> clusters() {
        return IntStream.range(0, 10).mapToObj(seed -> {
            InMemoryRaftCluster cluster = new InMemoryRaftCluster(3, SETTINGS, 1, seed);
            runUntilIdle(cluster);
            cluster.run(seed * INTERVAL / 10);
            return cluster;
        });
    }

    private static void runUntilIdle(InMemoryRaftCluster cluster) {
        cluster.reconnect();
        cluster.setWritesEnabled(false);
        cluster.run(6_000);
        cluster.getAndResetElections();
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void sendsOneHeartbeatPerIntervalAndStaysLeader(InMemoryRaftCluster cluster) {
        // Each heartbeat consists of two requests and two responses.
        assertEquals(4 * 100, cluster.countMessagesDuring(100 * INTERVAL));
        cluster.setWritesEnabled(true);
        cluster.getAndResetLongestOutage();
        cluster.run(2_000);

        assertTrue(cluster.getAndResetLongestOutage() < SETTINGS.heartbeatMillis());
        assertEquals(0, cluster.getAndResetElections());
        cluster.members()
                .forEach(id ->
                        assertEquals(SETTINGS.electionMillis(), cluster.core(id).electionMillis()));
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void isReplacedWithoutDelayWhenItsConnectionsClose(InMemoryRaftCluster cluster) {
        String leader = cluster.leader();

        cluster.isolate(leader);
        cluster.run(FAILOVER_MILLIS + SETTINGS.heartbeatMillis());

        assertEquals(1, cluster.getAndResetElections());
        assertNotEquals(RaftCore.Role.LEADER, cluster.core(leader).role());
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void isReplacedOneIntervalLaterWhenPartitionedSilently(InMemoryRaftCluster cluster) {
        String leader = cluster.leader();
        cluster.members().forEach(id -> cluster.cutBothWays(leader, id));
        cluster.run(INTERVAL + FAILOVER_MILLIS + SETTINGS.heartbeatMillis());

        assertEquals(1, cluster.getAndResetElections());
        assertNotEquals(RaftCore.Role.LEADER, cluster.core(leader).role());
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void transfersLeadershipAtOnceToAConnectedFollower(InMemoryRaftCluster cluster) {
        cluster.isolate(cluster.leader().equals("a") ? "b" : "a");
        cluster.transferLeadership();
        cluster.run(SETTINGS.heartbeatMillis());

        assertEquals(1, cluster.getAndResetElections());
    }

    @Test
    void keepsTheRegularIntervalIfOneFollowerDoesNotAgree() {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(3, SETTINGS, 1, 1);
        cluster.setSettings("c", SETTINGS.withFixedTiming(700, SETTINGS.heartbeatMillis()));
        runUntilIdle(cluster);

        assertNotEquals("c", cluster.leader());
        assertEquals(4 * 100, cluster.countMessagesDuring(100 * SETTINGS.heartbeatMillis()));
    }
}
