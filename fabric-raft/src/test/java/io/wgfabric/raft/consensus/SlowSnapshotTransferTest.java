package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests Raft snapshot transfer over very slow links. A transfer takes much longer than the interval between snapshots.
 */
class SlowSnapshotTransferTest {

    /** Returns a Raft cluster under write load. Each second, it commits 50 commands and takes one 50 KB snapshot. */
    private static InMemoryRaftCluster busyCluster(long seed) {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(3, RaftSettings.defaults(), 10, seed);
        cluster.takeSnapshots(50, 50_000);
        cluster.run(5_000);
        return cluster;
    }

    private static long lag(InMemoryRaftCluster cluster, String id) {
        return cluster.core(cluster.leader()).commitIndex() - cluster.core(id).commitIndex();
    }

    @Test
    void staggeredNewMembersCatchUpOverSlowLinks() {
        InMemoryRaftCluster cluster = busyCluster(1);
        for (String id : List.of("x", "y")) {
            cluster.startEmpty(id);
            cluster.limitBandwidth(id, 10);
            cluster.run(2_000);
            assertEquals(0, cluster.core(id).commitIndex(), "the snapshot arrived too quickly for a slow link");
        }
        cluster.run(10_000);
        for (String id : List.of("x", "y")) {
            assertTrue(lag(cluster, id) < 20, id + " lags by " + lag(cluster, id) + " entries");
        }
    }

    /** A reconnect must reset the backoff for resending snapshot chunks. The backoff protects slow links. */
    @Test
    void reconnectedMemberReceivesSnapshotWithoutBackoff() {
        InMemoryRaftCluster cluster = busyCluster(3);
        String isolated = cluster.leader().equals("a") ? "b" : "a";
        cluster.isolate(isolated);
        cluster.run(10_000);
        // Stop taking snapshots, because a newer one would restart the transfer immediately.
        cluster.takeSnapshots(Long.MAX_VALUE, 50_000);
        cluster.run(60_000);
        long leaderBase = cluster.core(cluster.leader()).baseIndex();
        assertTrue(leaderBase > cluster.core(isolated).lastIndex(), "the isolated member must need a snapshot");
        cluster.reconnect();
        cluster.run(2_000);
        assertTrue(lag(cluster, isolated) < 20, isolated + " lags by " + lag(cluster, isolated) + " entries");
    }

    @Test
    void leaderReleasesEntriesRetainedForDeadMember() {
        InMemoryRaftCluster cluster = busyCluster(2);
        cluster.startEmpty("x");
        cluster.limitBandwidth("x", 10);
        cluster.run(3_000);
        RaftCore leader = cluster.core(cluster.leader());
        long base = leader.baseIndex();
        cluster.kill("x");
        cluster.run(3_000);
        assertEquals(base, leader.baseIndex(), "entries must be retained while the member may still return");
        cluster.run(110 * RaftSettings.defaults().electionMillis());
        long retained = leader.lastIndex() - leader.baseIndex();
        assertTrue(retained <= 110, "log was not compacted: it has " + retained + " entries");
    }
}
