package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionTimeoutException;
import org.jgroups.EmptyMessage;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs each scenario on unmodified jgroups-raft, where the defect must occur, and on this engine, where it must not. If
 * a new jgroups-raft release fixes a defect, its test fails, and the workaround can be reconsidered.
 */
@Tag("extended")
final class StockDefectsTest {
    enum Engine {
        STOCK,
        HARDENED
    }

    /** The timeout of a request that must not succeed. */
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(500);

    /** How long a test waits for something that must not happen. It spans several elections of this engine. */
    private static final Duration WAIT = Duration.ofSeconds(2);

    @TempDir
    Path directory;

    private InterceptedCluster newCluster(Engine engine) throws Exception {
        return engine == Engine.STOCK ? new StockCluster(directory) : new TestCluster(directory);
    }

    private static void assertOnlyOnStock(Engine engine, boolean occurred, String defect) {
        assertEquals(engine == Engine.STOCK, occurred, defect);
    }

    private static boolean succeeds(CompletionStage<?> request) throws Exception {
        return get(request.handle((result, failure) -> failure == null));
    }

    @ParameterizedTest
    @EnumSource
    void readAcknowledgesWriteThatNoFollowerHas(Engine engine) throws Exception {
        try (var cluster = newCluster(engine)) {
            cluster.formAndAppend();
            Member leader = cluster.awaitLeader();
            CompletableFuture<byte[]> write = appendWithoutReplication(cluster, leader, "unreplicated");

            get(CompletableFuture.anyOf(
                            write, leader.log().barrier(SHORT_TIMEOUT).toCompletableFuture())
                    .handle((result, failure) -> "ended"));
            cluster.crash(leader);
            cluster.heal();
            Member successor = cluster.awaitLeader();
            successor.append("second");

            assertEquals(List.of("first", "second"), successor.replica().commands());
            assertOnlyOnStock(engine, succeeds(write), "the lost write was acknowledged");
        }
    }

    @ParameterizedTest
    @EnumSource
    void restartLosesEntriesAfterInstalledSnapshot(Engine engine) throws Exception {
        try (var cluster = newCluster(engine)) {
            cluster.formAndAppend();
            Member lagging = cluster.membersExcept(cluster.awaitLeader()).get(1);
            cluster.crash(lagging);
            Member leader = cluster.awaitLeader();
            leader.append("second");
            leader.append("third");
            get(leader.log().snapshot());
            Member restored = cluster.start(lagging.id());
            awaitUntil(() -> restored.replica().restoreCount() > 0);
            cluster.awaitLeader().append("after the snapshot");
            awaitUntil(() -> restored.replica().size() == 4);

            cluster.crashAll();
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
        try (var cluster = newCluster(engine)) {
            cluster.formAndAppend();
            Member first = stopLeaderWithUnreplicatedEntries(cluster);
            Member rival = cluster.awaitLeader();
            var unused = appendWithoutReplication(cluster, rival, "rival");
            cluster.crash(rival);
            first = restartAndReplicateOnlyOldEntries(cluster, first);
            cluster.crash(first);
            cluster.heal();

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
        try (var cluster = newCluster(engine)) {
            cluster.formAndAppend();
            Member first = stopLeaderWithUnreplicatedEntries(cluster);
            cluster.crash(cluster.awaitLeader());
            Member follower = cluster.membersExcept(restartAndReplicateOnlyOldEntries(cluster, first))
                    .get(0);
            long term = cluster.raft(follower).currentTerm();

            cluster.crashAll();

            long restartedTerm = cluster.raft(cluster.start(follower.id())).currentTerm();
            assertOnlyOnStock(engine, restartedTerm < term, "the member can vote twice in a term");
        }
    }

    @ParameterizedTest
    @EnumSource
    void emptyAppendCommitsEntryThatTheLeaderDoesNotHave(Engine engine) throws Exception {
        try (var cluster = newCluster(engine)) {
            cluster.formAndAppend();
            Member first = cluster.awaitLeader();
            var unused = appendWithoutReplication(cluster, first, "stale");
            cluster.crash(first);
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
        try (var cluster = newCluster(engine)) {
            long resendMillis = 1000;
            if (cluster instanceof StockCluster stock) {
                stock.setResendMillis(resendMillis);
            }
            cluster.formAndAppend();
            cluster.crash(cluster.member("c"));
            Member leader = cluster.awaitLeader();
            leader.append("missed");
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
            awaitUntil(() -> late.replica().size() > 1 || responses.get() > 3 * resendMillis / gapMillis);

            assertOnlyOnStock(engine, late.replica().size() <= 1, "nothing was resent for three resend intervals");
        } finally {
            load.shutdownNow();
        }
    }

    @ParameterizedTest
    @EnumSource
    void memberOfGrownClusterAcknowledgesWritesAloneAfterRestart(Engine engine) throws Exception {
        try (var cluster = newCluster(engine)) {
            if (cluster instanceof StockCluster stock) {
                stock.setVoters(List.of("a"));
            }
            Member founder = cluster.start("a");
            cluster.awaitLeader().append("first");
            for (String id : List.of("b", "c")) {
                Member joiner = cluster.start(id);
                awaitUntil(() -> joiner.replica().size() == 1);
                get(founder.log().addVoter(id, TIMEOUT));
            }
            get(founder.log().snapshot());
            cluster.crashAll();

            Member alone = cluster.start("a");

            assertEquals(Set.copyOf(MEMBER_IDS), alone.log().status().voters());
            assertOnlyOnStock(engine, becomesLeader(alone, engine == Engine.STOCK), "one of three voters leads");
            assertOnlyOnStock(engine, succeeds(alone.appendAsync("alone", WAIT)), "it acknowledged a write");
        }
    }

    /** Each member stays in the JGroups view, as when only the links of the leader fail. */
    @ParameterizedTest
    @EnumSource
    void leaderWithoutMajorityIsNotReplaced(Engine engine) throws Exception {
        try (var cluster = newCluster(engine)) {
            Member leader = cluster.formAndAppend();
            Member follower = cluster.membersExcept(leader).get(0);

            cluster.isolate(leader.id());

            boolean replaced = occurs(
                    engine == Engine.HARDENED,
                    () -> !leader.log().status().isLeader()
                            && cluster.members().stream()
                                    .anyMatch(member -> member.log().status().isLeader()));
            assertOnlyOnStock(engine, !replaced, "the isolated leader still leads");
            assertOnlyOnStock(
                    engine,
                    !succeeds(follower.appendAsync("second", replaced ? TIMEOUT : SHORT_TIMEOUT)),
                    "the majority takes no write");
        }
    }

    @ParameterizedTest
    @EnumSource
    void memberWithHigherTermNeverRejoins(Engine engine) throws Exception {
        try (var cluster = newCluster(engine)) {
            Member leader = cluster.formAndAppend();
            Member follower = cluster.membersExcept(leader).get(0);
            long term = cluster.raft(follower).currentTerm();

            // The vote request of a member whose round then fails.
            cluster.raft(follower)
                    .getDownProtocol()
                    .getDownProtocol()
                    .up(new EmptyMessage()
                            .setSrc(cluster.raft(leader).getAddress())
                            .putHeader(InterceptedCluster.ELECTION_PROTOCOL_ID, new VoteRequest(term + 5)));
            awaitUntil(() -> cluster.raft(follower).currentTerm() > term);
            leader.append("second");

            boolean rejoined =
                    occurs(engine == Engine.HARDENED, () -> follower.replica().size() == 2);
            assertOnlyOnStock(engine, !rejoined, "the member ignores the leader");
        }
    }

    @ParameterizedTest
    @EnumSource
    void snapshotIsSentAsOneMessage(Engine engine) throws Exception {
        try (var cluster = newCluster(engine)) {
            Member lagging = cluster.membersExcept(cluster.formAndAppend()).get(1);
            cluster.crash(lagging);
            Member leader = cluster.awaitLeader();
            int commands = 20;
            for (int i = 0; i < commands; i++) {
                leader.append("x".repeat(50_000));
            }
            get(leader.log().snapshot());
            var largest = new AtomicInteger();
            cluster.drop(delivery -> largest.accumulateAndGet(delivery.message().getLength(), Math::max) < 0);

            Member restored = cluster.start(lagging.id());

            awaitUntil(() -> restored.replica().size() > commands);
            assertOnlyOnStock(engine, largest.get() > commands * 50_000, "a slow link must carry it in one piece");
        }
    }

    private static boolean becomesLeader(Member member, boolean expected) {
        return occurs(expected, () -> member.log().status().isLeader());
    }

    /** Returns whether a condition becomes true. The wait is short only if it is not expected to. */
    private static boolean occurs(boolean expected, Callable<Boolean> condition) {
        try {
            await().pollInterval(Duration.ofMillis(10))
                    .atMost(expected ? TIMEOUT : WAIT)
                    .until(condition);
            return true;
        } catch (ConditionTimeoutException e) {
            return false;
        }
    }

    /** Drops all entries from now on, and returns once the leader has stored an entry that is not committed. */
    private static CompletableFuture<byte[]> appendWithoutReplication(
            InterceptedCluster cluster, Member leader, String command) {
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        RAFT raft = cluster.raft(leader);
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
    private static Member stopLeaderWithUnreplicatedEntries(InterceptedCluster cluster) {
        Member leader = cluster.awaitLeader();
        for (String letter : List.of("x", "y")) {
            var unused = appendWithoutReplication(cluster, leader, letter.repeat(ReplicatedLog.MAX_COMMAND_BYTES));
        }
        cluster.crash(leader);
        return leader;
    }

    /** Restarts the former leader, which wins the election, and drops every entry of its new term. */
    private static Member restartAndReplicateOnlyOldEntries(InterceptedCluster cluster, Member former)
            throws Exception {
        var newEntries = new AtomicInteger();
        cluster.drop(delivery -> {
            RaftHeader header = delivery.header();
            boolean hasNewEntry =
                    header != null && delivery.entries().stream().anyMatch(entry -> entry.term() == header.currTerm());
            newEntries.addAndGet(hasNewEntry ? 1 : 0);
            return hasNewEntry;
        });
        Member leader = cluster.start(former.id());
        assertEquals(leader.id(), cluster.awaitLeader().id());
        Member follower = cluster.membersExcept(leader).get(0);
        // A hardened leader resends the first entry of its term once the old entries have been acknowledged.
        awaitUntil(() -> newEntries.get() > 1 || follower.replica().size() == 3);
        return leader;
    }
}
