package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.TIMEOUT;
import static io.wgfabric.raft.RaftTestCluster.failure;
import static io.wgfabric.raft.RaftTestCluster.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests failover when a leader in a separate process is killed or paused without warning. */
@Tag("integration")
class LeaderFailoverTest {
    private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(20);

    @Test
    void leaderCrashLosesNoAcknowledgedWrites(@TempDir Path directory) throws Exception {
        LoopbackRaftClusterConfig members = LoopbackRaftClusterConfig.allocate("killed");
        try (RaftMemberProcess a = members.startProcess("a", directory);
                RaftMemberProcess b = members.startProcess("b", directory);
                RaftReplicatedLog log = members.newLog("c", directory)) {
            CommandRecordingReplica replica = new CommandRecordingReplica();
            log.start(replica);
            List<String> acknowledged = new ArrayList<>();
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> "a".equals(log.status().leader()));
            log.addVoter("b", Duration.ofSeconds(20)).toCompletableFuture().get(25, TimeUnit.SECONDS);
            get(log.addVoter("c", TIMEOUT));
            for (int i = 0; i < 50; i++) {
                append(log, "before " + i, acknowledged);
            }
            a.kill();
            long killedAt = System.nanoTime();
            while (!append(log, "after", acknowledged)) {
                long elapsedNanos = System.nanoTime() - killedAt;
                assertTrue(elapsedNanos < FAILOVER_TIMEOUT.toNanos(), "no new leader was elected");
            }
            get(log.barrier(TIMEOUT));
            assertEquals(acknowledged, replica.commands());
            b.kill();
            // One member out of three is not a quorum and must not acknowledge writes.
            ReplicatedLogException failure = failure(log.append("lost".getBytes(UTF_8), Duration.ofSeconds(2)), 10);
            assertTrue(String.valueOf(failure.getMessage()).contains("within the timeout"), failure.toString());
        }
    }

    @Test
    void pausedLeaderIsReplacedAndRejoinsWithoutDisruption(@TempDir Path directory) throws Exception {
        LoopbackRaftClusterConfig members = LoopbackRaftClusterConfig.allocate("paused");
        try (RaftMemberProcess a = members.startProcess("a", directory);
                RaftReplicatedLog b = members.newLog("b", directory);
                RaftReplicatedLog c = members.newLog("c", directory)) {
            CommandRecordingReplica replica = new CommandRecordingReplica();
            b.start(replica);
            c.start(new CommandRecordingReplica());
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> "a".equals(b.status().leader()));
            get(b.addVoter("b", TIMEOUT));
            get(b.addVoter("c", TIMEOUT));
            List<String> acknowledged = new ArrayList<>();
            append(b, "before", acknowledged);
            a.pause();
            for (int i = 0; i < 20; i++) {
                append(b, "during pause " + i, acknowledged);
            }
            assertEquals(21, acknowledged.size());
            a.resume();
            long term = b.status().term();
            append(c, "after", acknowledged);
            get(b.removeVoter("c", TIMEOUT));
            append(b, "after a rejoined", acknowledged);
            assertEquals(acknowledged, replica.commands());
            assertTrue(b.status().term() <= term + 2, "the resumed member must not trigger repeated elections");
        }
    }

    private static boolean append(RaftReplicatedLog log, String command, List<String> acknowledged) throws Exception {
        try {
            log.append(command.getBytes(UTF_8), Duration.ofSeconds(5))
                    .toCompletableFuture()
                    .get(10, TimeUnit.SECONDS);
            acknowledged.add(command);
            return true;
        } catch (ExecutionException e) {
            return false;
        }
    }
}
