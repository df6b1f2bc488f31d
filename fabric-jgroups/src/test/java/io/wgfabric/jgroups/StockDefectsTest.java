package io.wgfabric.jgroups;

import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.jgroups.LoopbackCluster.Engine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs each scenario on unmodified jgroups-raft, where the defect must occur, and on this engine, where it must not. If
 * a new jgroups-raft release fixes a defect, its test fails, and the workaround can be reconsidered.
 */
final class StockDefectsTest {
    /** The timeout of a request that must not succeed. */
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(500);

    @TempDir
    Path directory;

    private static void assertOnlyOnStock(Engine engine, boolean occurred, String defect) {
        assertEquals(engine == Engine.STOCK, occurred, defect);
    }

    private static boolean succeeds(CompletionStage<?> request) throws Exception {
        return get(request.handle((result, failure) -> failure == null));
    }

    @ParameterizedTest
    @EnumSource
    void readAcknowledgesWriteThatNoFollowerHas(Engine engine) throws Exception {
        try (var cluster = new LoopbackCluster(engine, directory)) {
            cluster.form();
            Member leader = cluster.awaitLeader();
            CompletableFuture<byte[]> write = appendWithoutReplication(cluster, leader, "unreplicated");

            get(CompletableFuture.anyOf(
                            write, leader.log().barrier(SHORT_TIMEOUT).toCompletableFuture())
                    .handle((result, failure) -> "ended"));
            cluster.stop(leader);
            cluster.drop(delivery -> false);
            Member successor = cluster.awaitLeader();
            successor.append("second");

            assertEquals(List.of("first", "second"), successor.replica().commands());
            assertOnlyOnStock(engine, succeeds(write), "the lost write was acknowledged");
        }
    }

    @ParameterizedTest
    @EnumSource
    void restartLosesEntriesAfterInstalledSnapshot(Engine engine) throws Exception {
        try (var cluster = new LoopbackCluster(engine, directory)) {
            cluster.form();
            Member lagging = cluster.others(cluster.awaitLeader()).get(1);
            cluster.stop(lagging);
            Member leader = cluster.awaitLeader();
            leader.append("second");
            leader.append("third");
            get(leader.log().snapshot());
            Member restored = cluster.start(lagging.id());
            awaitUntil(() -> restored.replica().restoreCount() > 0);
            cluster.awaitLeader().append("after the snapshot");
            awaitUntil(() -> restored.replica().size() == 4);

            cluster.stopAll();
            Member restarted = cluster.start(lagging.id());

            assertOnlyOnStock(
                    engine,
                    !restarted.replica().commands().contains("after the snapshot"),
                    "an acknowledged command is missing");
        }
    }

    /** The scenario of figure 8 in the Raft paper. */
    @ParameterizedTest
    @EnumSource
    void leaderCommitsEntryOfEarlierTermThatIsThenOverwritten(Engine engine) throws Exception {
        try (var cluster = new LoopbackCluster(engine, directory)) {
            cluster.form();
            Member first = stopLeaderWithUnreplicatedEntries(cluster);
            Member rival = cluster.awaitLeader();
            var unused = appendWithoutReplication(cluster, rival, "rival");
            cluster.stop(rival);
            first = restartAndReplicateOnlyOldEntries(cluster, first);
            cluster.stop(first);
            cluster.drop(delivery -> false);

            cluster.start(rival.id());
            Member last = cluster.awaitLeader();
            last.append("last");

            assertEquals(rival.id(), last.id());
            assertOnlyOnStock(
                    engine,
                    !last.replica().commands().containsAll(first.replica().commands()),
                    "an applied command was overwritten");
        }
    }

    @ParameterizedTest
    @EnumSource
    void storedTermGoesBackWithEntriesOfEarlierTerm(Engine engine) throws Exception {
        try (var cluster = new LoopbackCluster(engine, directory)) {
            cluster.form();
            Member first = stopLeaderWithUnreplicatedEntries(cluster);
            cluster.stop(cluster.awaitLeader());
            Member follower = cluster.others(restartAndReplicateOnlyOldEntries(cluster, first))
                    .get(0);
            long term = follower.log().status().term();

            cluster.stopAll();

            long restartedTerm = cluster.start(follower.id()).log().status().term();
            assertOnlyOnStock(engine, restartedTerm < term, "the member can vote twice in a term");
        }
    }

    @ParameterizedTest
    @EnumSource
    void emptyAppendCommitsEntryThatTheLeaderDoesNotHave(Engine engine) throws Exception {
        try (var cluster = new LoopbackCluster(engine, directory)) {
            cluster.form();
            Member first = cluster.awaitLeader();
            var unused = appendWithoutReplication(cluster, first, "stale");
            cluster.stop(first);
            var responded = new AtomicBoolean();
            cluster.drop(delivery -> {
                if (delivery.from().equals(first.id()) && delivery.header() instanceof AppendEntriesResponse) {
                    responded.set(true);
                }
                return delivery.to().equals(first.id()) && !delivery.entries().isEmpty();
            });
            cluster.awaitLeader().append("second");

            Member restarted = cluster.start(first.id());
            assertEquals(List.of("first", "second"), cluster.awaitLeader().read());
            awaitUntil(responded::get);

            assertOnlyOnStock(engine, restarted.replica().commands().contains("stale"), "the replicas diverged");
        }
    }

    @ParameterizedTest
    @EnumSource
    void followerNeverCatchesUpUnderLoad(Engine engine) throws Exception {
        ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
        try (var cluster = new LoopbackCluster(engine, directory)) {
            long resendMillis = 1000;
            cluster.stockResendMillis(resendMillis);
            cluster.start("a");
            cluster.start("b");
            Member leader = cluster.awaitLeader();
            leader.append("first");
            var responses = new AtomicInteger();
            cluster.drop(delivery -> {
                responses.addAndGet(delivery.from().equals("c") ? 1 : 0);
                return false;
            });
            long gapMillis = 10;
            var unused = load.scheduleWithFixedDelay(
                    () -> {
                        var unusedResult = leader.appendAsync("load", TIMEOUT);
                    },
                    0,
                    gapMillis,
                    TimeUnit.MILLISECONDS);

            Member late = cluster.start("c");
            awaitUntil(() -> late.replica().size() > 0 || responses.get() > 3 * resendMillis / gapMillis);

            assertOnlyOnStock(engine, late.replica().size() == 0, "nothing was resent for three resend intervals");
        } finally {
            load.shutdownNow();
        }
    }

    @Test
    void stockMemberOfGrownClusterAcknowledgesWritesAloneAfterRestart() throws Exception {
        try (var cluster = new LoopbackCluster(Engine.STOCK, directory)) {
            Member founder = cluster.start("a", List.of("a"));
            cluster.awaitLeader().append("first");
            for (String id : List.of("b", "c")) {
                Member joiner = cluster.start(id, List.of("a"));
                awaitUntil(() -> joiner.replica().size() == 1);
                get(founder.log().addVoter(id, TIMEOUT));
            }
            get(founder.log().snapshot());
            cluster.stopAll();

            Member alone = cluster.start("a", List.of("a"));

            assertEquals(Set.copyOf(MEMBER_IDS), alone.log().status().voters());
            assertEquals(2, cluster.awaitLeader().append("without a quorum"));
        }
    }

    @Test
    void hardenedClusterCannotGrow() throws Exception {
        try (var cluster = new LoopbackCluster(Engine.HARDENED, directory)) {
            Member founder = cluster.start("a", List.of("a"));
            founder.append("first");
            RAFT raft = cluster.protocol(founder, RAFT.class);
            REDIRECT redirect = cluster.protocol(founder, REDIRECT.class);

            assertFalse(succeeds(founder.log().addVoter("b", TIMEOUT)));
            assertThrows(Exception.class, () -> raft.addServer("b"));
            assertThrows(Exception.class, () -> redirect.addServer("b"));
            assertThrows(Exception.class, () -> redirect.removeServer("a"));
            assertThrows(UnsupportedOperationException.class, () -> raft.setAsync(new byte[1], 0, 1, true, null));
            assertEquals(List.of("a"), raft.members());

            cluster.stop(founder);
            String message = assertThrows(ReplicatedLogException.class, () -> cluster.start("a", MEMBER_IDS))
                    .toString();
            assertTrue(message.contains("cannot change after the first start"), message);
        }
    }

    @Test
    void hardenedMemberAcknowledgesNothingAloneAfterSnapshotAndRestart() throws Exception {
        try (var cluster = new LoopbackCluster(Engine.HARDENED, directory)) {
            cluster.form();
            Member leader = cluster.awaitLeader();
            get(leader.log().snapshot());
            cluster.stopAll();

            assertFalse(succeeds(cluster.start(leader.id()).appendAsync("without a quorum", SHORT_TIMEOUT)));
        }
    }

    /** Drops all entries from now on, and returns once the leader has stored an entry that is not committed. */
    private static CompletableFuture<byte[]> appendWithoutReplication(
            LoopbackCluster cluster, Member leader, String command) {
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        RAFT raft = cluster.protocol(leader, RAFT.class);
        long last = raft.lastAppended();
        CompletableFuture<byte[]> result = leader.appendAsync(command, TIMEOUT);
        // A hardened leader holds commands back until the first entry of its term is committed.
        awaitUntil(() -> raft.lastAppended() > last || isWaitingForFirstEntry(raft));
        return result;
    }

    private static boolean isWaitingForFirstEntry(RAFT raft) {
        return raft.log() instanceof DurableLog log
                && log.termAt(raft.lastAppended()) == raft.currentTerm()
                && log.termAt(raft.commitIndex()) < raft.currentTerm();
    }

    /** Leaves two entries on the leader's disk only. They are too large for the hardened engine to resend together. */
    private static Member stopLeaderWithUnreplicatedEntries(LoopbackCluster cluster) {
        Member leader = cluster.awaitLeader();
        for (String letter : List.of("x", "y")) {
            var unused = appendWithoutReplication(cluster, leader, letter.repeat(ReplicatedLog.MAX_COMMAND_BYTES));
        }
        cluster.stop(leader);
        return leader;
    }

    /** Restarts the former leader, which wins the election, and drops every entry of its new term. */
    private static Member restartAndReplicateOnlyOldEntries(LoopbackCluster cluster, Member former) throws Exception {
        var firstEntryAcknowledged = new AtomicBoolean();
        cluster.drop(delivery -> {
            boolean hasNewEntry = delivery.entries().stream()
                    .anyMatch(entry -> entry.term() == delivery.header().currTerm());
            if (hasNewEntry && delivery.entries().size() > 1) {
                firstEntryAcknowledged.set(true); // the leader has moved on to the second chunk
            }
            return hasNewEntry;
        });
        Member leader = cluster.start(former.id());
        assertEquals(leader.id(), cluster.awaitLeader().id());
        Member follower = cluster.others(leader).get(0);
        awaitUntil(() -> firstEntryAcknowledged.get() || follower.replica().size() == 3);
        return leader;
    }
}
