package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.failure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a leader whose followers, running in separate processes, all stop responding at once. */
@Tag("integration")
class QuorumLossTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    @Test
    void isolatedLeaderFailsRequestsPromptlyAndRecovers(@TempDir Path directory) throws Exception {
        LoopbackRaftClusterConfig members = LoopbackRaftClusterConfig.allocate("majority");
        try (RaftMemberProcess b = members.startProcess("b", directory);
                RaftMemberProcess c = members.startProcess("c", directory);
                RaftReplicatedLog a = members.newLog("a", directory)) {
            CommandRecordingReplica replica = new CommandRecordingReplica();
            a.start(replica);
            for (String voter : List.of("b", "c")) {
                a.addVoter(voter, Duration.ofSeconds(20)).toCompletableFuture().get(25, TimeUnit.SECONDS);
            }
            append(a, "before").get(10, TimeUnit.SECONDS);
            b.pause();
            c.pause();
            long isolatedAt = System.nanoTime();
            List<CompletableFuture<byte[]>> inFlight = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                inFlight.add(append(a, "in flight " + i));
            }
            CompletableFuture<Void> read = a.barrier(TIMEOUT).toCompletableFuture();
            CompletableFuture<byte[]> waiting = appendOnceLeaderless(a);
            assertTrue(failure(read).isNoQuorum(), "a pending read must fail with a no-quorum error");
            assertTrue(failure(waiting).isNoQuorum());
            long rejectedMillis = millisSince(isolatedAt);
            long requestedAt = System.nanoTime();
            ReplicatedLogException rejection = failure(append(a, "now"));
            long responseMillis = millisSince(requestedAt);
            assertSame(Outcome.NOT_APPLIED, rejection.outcome());
            assertTrue(String.valueOf(rejection.getMessage()).contains("of 3"), rejection.toString());
            for (CompletableFuture<byte[]> future : inFlight) {
                assertSame(Outcome.UNKNOWN, failure(future).outcome());
            }
            long completedMillis = millisSince(isolatedAt);
            long timeoutMillis = TIMEOUT.toMillis();
            assertTrue(rejectedMillis < timeoutMillis, "pending requests failed only after " + rejectedMillis + " ms");
            assertTrue(responseMillis < timeoutMillis / 2, "a new request failed only after " + responseMillis + " ms");
            assertTrue(completedMillis < 2 * timeoutMillis, "requests completed only after " + completedMillis + " ms");
            b.resume();
            c.resume();
            await().atMost(Duration.ofSeconds(20)).until(() -> a.status().leader() != null);
            append(a, "after").get(10, TimeUnit.SECONDS);
            List<String> commands = replica.commands();
            assertEquals("before", commands.get(0));
            assertEquals("after", commands.get(commands.size() - 1));
            assertEquals(commands.size(), Set.copyOf(commands).size(), "commands must be applied at most once");
            assertTrue(commands.stream().noneMatch(command -> command.equals("now") || command.equals("waiting")));
        }
    }

    private static CompletableFuture<byte[]> appendOnceLeaderless(RaftReplicatedLog log) {
        await().atMost(RaftTestCluster.TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> log.status().leader() == null);
        return append(log, "waiting");
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    private static CompletableFuture<byte[]> append(RaftReplicatedLog log, String command) {
        return log.append(command.getBytes(UTF_8), TIMEOUT).toCompletableFuture();
    }
}
