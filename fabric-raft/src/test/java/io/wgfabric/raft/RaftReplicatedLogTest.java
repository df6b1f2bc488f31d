package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.TIMEOUT;
import static io.wgfabric.raft.RaftTestCluster.awaitUntil;
import static io.wgfabric.raft.RaftTestCluster.failure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import io.wgfabric.raft.RaftTestCluster.TestMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the features of the built-in engine that {@link RaftReplicatedLogContractTest} does not cover. */
@Tag("integration")
class RaftReplicatedLogTest {
    private Path directory = Path.of("");
    private RaftTestCluster cluster = new RaftTestCluster(directory);

    @BeforeEach
    void setUp(@TempDir Path tempDir) {
        directory = tempDir;
        cluster = new RaftTestCluster(tempDir);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
    }

    @Test
    void singleMemberKeepsStateAcrossRestart() throws Exception {
        TestMember a = cluster.bootstrap("a");
        assertEquals("1", a.append("one"));
        assertEquals("2", a.append("two"));
        cluster.stop("a");
        TestMember restarted = cluster.start("a");
        awaitUntil(restarted::isLeader);
        assertEquals("3", restarted.append("three"));
        assertEquals(List.of("one", "two", "three"), restarted.replica().commands());
    }

    @Test
    void reportsLatenciesToMeter() throws Exception {
        TestMember a = cluster.bootstrap("a");
        List<String> events = new CopyOnWriteArrayList<>();
        a.log().setMetricsListener(new RaftLogMetricsListener() {
            @Override
            public void entriesWritten(int entries, long nanos) {
                events.add("wrote " + entries + (nanos > 0 ? " with latency" : " without latency"));
            }

            @Override
            public void snapshotWritten(long nanos) {
                events.add("snapshot" + (nanos > 0 ? " with latency" : " without latency"));
            }

            @Override
            public void snapshotFailed() {
                events.add("snapshot failed");
            }

            @Override
            public void commandApplied(long nanos) {
                events.add("committed" + (nanos > 0 ? " with latency" : " without latency"));
            }
        });
        assertEquals(0, a.log().snapshotBytes());
        a.append("one");
        awaitUntil(() -> events.equals(List.of("wrote 1 with latency", "committed with latency")));
        a.log().snapshot().toCompletableFuture().get(10, TimeUnit.SECONDS);
        assertEquals("snapshot with latency", events.get(2));
        assertTrue(a.log().snapshotBytes() > 0);
    }

    @Test
    void growsFromOneToThreeVotersUnderLoad() throws Exception {
        TestMember a = cluster.bootstrap("a");
        AtomicBoolean writing = new AtomicBoolean(true);
        CompletableFuture<List<String>> writer = CompletableFuture.supplyAsync(() -> {
            List<String> acknowledged = new ArrayList<>();
            while (writing.get()) {
                String command = "write " + acknowledged.size();
                try {
                    a.append(command);
                } catch (Exception e) {
                    throw new IllegalStateException(e);
                }
                acknowledged.add(command);
            }
            return acknowledged;
        });
        TestMember b = cluster.start("b");
        awaitUntil(() -> b.replica().size() > 0);
        assertTrue(b.hasRole(RaftMemberStatus.Role.LEARNER));
        a.addVoter("b");
        TestMember c = cluster.start("c");
        b.addVoter("c");
        writing.set(false);
        List<String> acknowledged = writer.get(20, TimeUnit.SECONDS);
        assertEquals(Set.of("a", "b", "c"), a.log().status().voters());
        assertEquals(acknowledged.size() + 1, Integer.parseInt(c.append("last")));
        cluster.awaitConvergence();
        assertEquals(acknowledged, c.replica().commands().subList(0, acknowledged.size()));
    }

    @Test
    void newMemberReceivesSnapshotWhenLogIsCompacted() throws Exception {
        TestMember a = cluster.bootstrap("a", builder -> builder.snapshotEvery(100, 1 << 20, 10));
        String large = "x".repeat(20_000);
        for (int i = 0; i < 130; i++) {
            a.append(i + large);
        }
        a.log().snapshot().toCompletableFuture().get(10, TimeUnit.SECONDS);
        a.append("after");
        TestMember b = cluster.start("b");
        a.addVoter("b");
        cluster.awaitConvergence();
        assertEquals(1, b.replica().restoreCount());
        assertEquals(131, b.replica().size());
        cluster.stop("b");
        a.log().append("while b is down".getBytes(UTF_8), Duration.ofMillis(100));
        TestMember restarted = cluster.start("b");
        restarted.barrier();
        assertTrue(restarted.replica().size() >= 131, "the snapshot must survive a restart");
        assertEquals(Set.of("a", "b"), restarted.log().status().voters());
    }

    @Test
    void takesSnapshotsAutomatically() throws Exception {
        TestMember a = cluster.bootstrap("a", builder -> builder.snapshotEvery(200, 1 << 20, 10));
        List<CompletableFuture<byte[]>> futures = new ArrayList<>();
        for (int i = 0; i < 2000; i++) {
            futures.add(a.appendAsync("c" + i, TIMEOUT));
        }
        CompletableFuture.allOf(futures.toArray(new CompletableFuture<?>[0])).get(20, TimeUnit.SECONDS);
        awaitUntil(() -> {
            try (var files = Files.list(directory.resolve("a"))) {
                return files.anyMatch(file -> file.toString().endsWith(".snapshot"));
            }
        });
        cluster.stop("a");
        TestMember restarted = cluster.start("a");
        assertEquals(1, restarted.replica().restoreCount());
        awaitUntil(restarted::isLeader);
        assertEquals("2001", restarted.append("last"));
        assertEquals(
                IntStream.range(0, 2000).mapToObj(i -> "c" + i).toList(),
                restarted.replica().commands().subList(0, 2000));
    }

    @Test
    void removesVotersIncludingLeaderButNotLastVoter() throws Exception {
        TestMember a = cluster.startVoters("a", "b", "c");
        a.removeVoter("a");
        awaitUntil(() -> cluster.node("b").log().status().voters().equals(Set.of("b", "c")));
        cluster.stop("a");
        TestMember leader = cluster.leader();
        assertTrue(Set.of("b", "c").contains(leader.id()));
        assertEquals("1", leader.append("without a"));
        String other = leader.id().equals("b") ? "c" : "b";
        leader.removeVoter(other);
        cluster.stop(other);
        assertEquals("2", leader.append("alone"));
        ReplicatedLogException lastVoterFailure = failure(leader.log().removeVoter(leader.id(), TIMEOUT));
        assertSame(ReplicatedLogException.Outcome.NOT_APPLIED, lastVoterFailure.outcome());
    }

    @Test
    void rejectsAppendsBeyondPendingLimit() throws Exception {
        TestMember a = cluster.start("a", builder -> builder.maxPending(5)); // not bootstrapped, so no leader
        AtomicInteger rejected = new AtomicInteger();
        for (int i = 0; i < 8; i++) {
            a.log().append(new byte[] {1}, Duration.ofSeconds(1)).whenComplete((result, error) -> {
                if (error instanceof ReplicatedLogException logException
                        && logException.outcome() == ReplicatedLogException.Outcome.NOT_APPLIED) {
                    rejected.incrementAndGet();
                }
            });
        }
        assertEquals(3, rejected.get());
        awaitUntil(() -> rejected.get() == 8);
    }

    @Test
    void notifiesStatusListenersAndLocksDataDirectory() throws Exception {
        TestMember a = cluster.bootstrap("a");
        AtomicInteger changes = new AtomicInteger();
        a.log().onStatusChange(changes::incrementAndGet);
        cluster.start("b");
        awaitUntil(() -> changes.get() > 0 && a.connected().equals(Set.of("a", "b")));

        Path inUse = directory.resolve("a");
        RaftReplicatedLog second = LoopbackRaftClusterConfig.builder(
                        cluster.name(), "a", TestPorts.allocate(), inUse, List.of())
                .build();
        ReplicatedLogException rejection =
                assertThrows(ReplicatedLogException.class, () -> second.start(new CommandRecordingReplica()));
        assertTrue(String.valueOf(rejection.getMessage()).contains("in use"), rejection.toString());
        second.close();
    }
}
