package io.wgfabric.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.ReplicatedLogException;
import java.net.InetSocketAddress;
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
        List<InetSocketAddress> addresses = List.of(TestPorts.allocate(), TestPorts.allocate(), TestPorts.allocate());
        String cluster = "killed-" + Long.toHexString(System.nanoTime());
        try (RaftMemberProcess a = RaftMemberProcess.start(
                        cluster, "a", addresses.get(0), directory.resolve("a"), true, addresses);
                RaftMemberProcess b = RaftMemberProcess.start(
                        cluster, "b", addresses.get(1), directory.resolve("b"), false, addresses);
                JGroupsLog log = member(cluster, "c", addresses, 2, directory)) {
            RecordingReplica replica = new RecordingReplica();
            log.start(replica);
            List<String> acknowledged = new ArrayList<>();
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> "a".equals(log.status().leader()));
            log.addVoter("b", RaftTestCluster.TIMEOUT.multipliedBy(2))
                    .toCompletableFuture()
                    .get(25, TimeUnit.SECONDS);
            log.addVoter("c", RaftTestCluster.TIMEOUT).toCompletableFuture().get(15, TimeUnit.SECONDS);
            for (int i = 0; i < 50; i++) {
                append(log, "before " + i, acknowledged);
            }
            a.kill();
            long killedAt = System.nanoTime();
            while (!append(log, "after", acknowledged)) {
                assertTrue(
                        System.nanoTime() - killedAt < FAILOVER_TIMEOUT.toNanos(),
                        "no new leader was elected after the leader was killed");
            }
            log.barrier(RaftTestCluster.TIMEOUT).toCompletableFuture().get(15, TimeUnit.SECONDS);
            assertEquals(acknowledged, replica.commands());
            b.kill();
            // One member out of three is not a quorum and must not acknowledge writes.
            ReplicatedLogException failure = appendExpectingFailure(log);
            assertTrue(String.valueOf(failure.getMessage()).contains("within the timeout"), failure.toString());
        }
    }

    @Test
    void pausedLeaderIsReplacedAndRejoinsWithoutDisruption(@TempDir Path directory) throws Exception {
        List<InetSocketAddress> addresses = List.of(TestPorts.allocate(), TestPorts.allocate(), TestPorts.allocate());
        String cluster = "paused-" + Long.toHexString(System.nanoTime());
        try (RaftMemberProcess a = RaftMemberProcess.start(
                        cluster, "a", addresses.get(0), directory.resolve("a"), true, addresses);
                JGroupsLog b = member(cluster, "b", addresses, 1, directory);
                JGroupsLog c = member(cluster, "c", addresses, 2, directory)) {
            RecordingReplica replica = new RecordingReplica();
            b.start(replica);
            c.start(new RecordingReplica());
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> "a".equals(b.status().leader()));
            b.addVoter("b", RaftTestCluster.TIMEOUT).toCompletableFuture().get(15, TimeUnit.SECONDS);
            b.addVoter("c", RaftTestCluster.TIMEOUT).toCompletableFuture().get(15, TimeUnit.SECONDS);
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
            b.removeVoter("c", RaftTestCluster.TIMEOUT).toCompletableFuture().get(15, TimeUnit.SECONDS);
            append(b, "after a rejoined", acknowledged);
            assertEquals(acknowledged, replica.commands());
            assertTrue(b.status().term() <= term + 2, "the resumed member must not trigger repeated elections");
        }
    }

    private static JGroupsLog member(
            String cluster, String id, List<InetSocketAddress> addresses, int index, Path directory) {
        return JGroupsLog.builder()
                .cluster(cluster)
                .self(id)
                .bind(addresses.get(index))
                .directory(directory.resolve(id))
                .members(() -> addresses)
                .plaintext()
                .build();
    }

    private static boolean append(JGroupsLog log, String command, List<String> acknowledged) throws Exception {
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

    private static ReplicatedLogException appendExpectingFailure(JGroupsLog log) throws Exception {
        try {
            log.append("lost".getBytes(UTF_8), Duration.ofSeconds(2))
                    .toCompletableFuture()
                    .get(10, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ReplicatedLogException failure) {
                return failure;
            }
        }
        throw new AssertionError("write was acknowledged without a quorum");
    }
}
