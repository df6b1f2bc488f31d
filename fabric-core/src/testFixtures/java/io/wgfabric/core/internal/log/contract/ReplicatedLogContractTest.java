package io.wgfabric.core.internal.log.contract;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.ReplicaDivergedException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the guarantees of {@link ReplicatedLog} on three voters. An implementation runs them in a subclass.
 */
public abstract class ReplicatedLogContractTest {
    /** The timeout of a request that is expected to fail. */
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(500);

    private ReplicatedLogTestCluster cluster;
    private Member leader;
    private Member follower;

    /** Returns a cluster without running members that keeps its data in an empty directory. */
    protected abstract ReplicatedLogTestCluster newCluster(Path directory) throws Exception;

    @BeforeEach
    protected final void formCluster(@TempDir Path directory) throws Exception {
        cluster = newCluster(directory);
        cluster.form();
        leader = cluster.awaitLeader();
        follower = cluster.membersExcept(leader).get(0);
    }

    @AfterEach
    protected final void closeCluster() {
        cluster.close();
    }

    @Test
    protected void concurrentAppendsAreAppliedOnceInTheSameOrderOnEveryMember() throws Exception {
        Map<String, CompletableFuture<byte[]>> results = new HashMap<>();
        for (int i = 0; i < 100; i++) {
            for (Member member : cluster.members()) {
                results.put(member.id() + i, member.appendAsync(member.id() + i, TIMEOUT));
            }
        }
        String[] acknowledgedOrder = new String[results.size()];
        for (Map.Entry<String, CompletableFuture<byte[]>> result : results.entrySet()) {
            acknowledgedOrder[Integer.parseInt(new String(get(result.getValue()), UTF_8)) - 1] = result.getKey();
        }

        assertEveryMemberReads(List.of(acknowledgedOrder));
    }

    @Test
    protected void appendThroughFollowerCompletesAfterLocalApply() throws Exception {
        for (int i = 1; i <= 20; i++) {
            CompletionStage<Integer> appliedOnCompletion = follower.appendAsync("command " + i, TIMEOUT)
                    .thenApply(result -> follower.replica().size());
            assertEquals(i, get(appliedOnCompletion));
        }
        assertEquals(21, follower.append("last"));
    }

    @Test
    protected void barrierSeesEveryAcknowledgedCommand() throws Exception {
        List<Member> members = cluster.members();
        for (int i = 1; i <= 18; i++) {
            members.get(i % 3).append("command " + i);
            assertEquals(i, members.get(i / 3 % 3).read().size());
        }
    }

    @Test
    protected void isolatedFollowerFailsBarrierAndCatchesUpAfterHealing() throws Exception {
        cluster.isolate(follower.id());
        cluster.awaitLeader(cluster.membersExcept(follower)).append("missed");

        failure(follower.log().barrier(SHORT_TIMEOUT));

        cluster.heal();
        cluster.awaitLeader();
        assertEquals(List.of("missed"), follower.read());
    }

    @Test
    @Tag("slow")
    protected void isolatedLeaderAcknowledgesNothingAndIsReplaced() throws Exception {
        leader.append("before");
        cluster.isolate(leader.id());

        CompletableFuture<byte[]> write = leader.appendAsync("without a quorum", SHORT_TIMEOUT);
        CompletionStage<Void> read = leader.log().barrier(SHORT_TIMEOUT);
        failure(write);
        failure(read);
        assertEquals(List.of("before"), leader.replica().commands());

        assertEquals(2, cluster.awaitLeader(cluster.membersExcept(leader)).append("after"));
        failure(leader.log().barrier(SHORT_TIMEOUT));

        cluster.heal();
        assertEveryMemberReads(List.of("before", "after"));
    }

    @Test
    protected void survivorsContinueAfterLeaderStops() throws Exception {
        leader.append("before");
        RaftMemberStatus before = leader.log().status();

        cluster.stop(leader.id());

        Member successor = cluster.awaitLeader();
        RaftMemberStatus after = successor.log().status();
        assertTrue(after.generation() > before.generation() || after.term() > before.term());
        assertEquals(2, cluster.membersExcept(successor).get(0).append("after"));
        cluster.start(leader.id());
        assertEveryMemberReads(List.of("before", "after"));
    }

    @Test
    @Tag("slow")
    protected void acknowledgedCommandsSurviveRestartOfAllMembers() throws Exception {
        leader.append("in the snapshot");
        get(leader.log().snapshot());
        follower.append("in the log");
        MEMBER_IDS.forEach(cluster::stop);

        Member alone = cluster.start("c");
        assertSame(Outcome.NOT_APPLIED, outcome(alone.appendAsync("alone", SHORT_TIMEOUT)));
        cluster.start("b");
        assertEquals(3, cluster.awaitLeader().append("with a quorum"));
        cluster.start("a");

        assertEveryMemberReads(List.of("in the snapshot", "in the log", "with a quorum"));
    }

    @Test
    @Tag("slow")
    protected void laggingMemberInstallsSnapshotAndKeepsLaterCommandsAcrossRestart() throws Exception {
        cluster.stop(follower.id());
        leader = cluster.awaitLeader();
        List<String> commands = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            commands.add(i + "x".repeat(50_000)); // the snapshot is larger than the largest command
            leader.append(commands.get(i));
        }
        for (Member member : cluster.members()) {
            member.read();
            get(member.log().snapshot());
            assertTrue(member.log().snapshotBytes() > 0);
        }
        Member lagging = cluster.start(follower.id());
        leader = cluster.awaitLeader();
        assertEquals(commands, lagging.read());
        assertTrue(lagging.replica().restoreCount() > 0, "the member must have caught up through a snapshot");

        // Only the lagging member and the leader store this command, and the leader does not return.
        String third = cluster.membersExcept(lagging).stream()
                .map(Member::id)
                .filter(id -> !id.equals(leader.id()))
                .findFirst()
                .orElseThrow();
        cluster.stop(third);
        commands.add("after the snapshot");
        cluster.awaitLeader().append("after the snapshot");
        cluster.stop(lagging.id());
        cluster.stop(leader.id());
        cluster.start(third);
        cluster.start(lagging.id());

        assertEveryMemberReads(commands);
    }

    @Test
    protected void memberHaltsWhenApplyThrows() throws Exception {
        follower.append("first");
        RuntimeException bug = new IllegalStateException("unknown command");
        follower.replica().failWith(bug);

        assertSame(Outcome.UNKNOWN, outcome(follower.appendAsync("second", TIMEOUT)));

        awaitUntil(() -> follower.replica().haltCause() != null);
        assertSame(bug, follower.replica().haltCause());
        assertSame(RaftRole.HALTED, follower.log().status().role());
        assertSame(Outcome.NOT_APPLIED, outcome(follower.appendAsync("rejected", TIMEOUT)));
        failure(follower.log().barrier(TIMEOUT));
        assertEquals(3, cluster.awaitLeader(cluster.membersExcept(follower)).append("third"));
        assertEquals(List.of("first"), follower.replica().commands());

        cluster.restart(follower.id());
        assertEveryMemberReads(List.of("first", "second", "third"));
    }

    @Test
    protected void leaderValidatesForwardedCommandsWithTheTrueProposer() throws Exception {
        for (Member member : cluster.members()) {
            member.replica().validateWith((proposer, command) -> {
                if (command.equals("invalid")) {
                    throw new IllegalArgumentException("invalid command");
                }
                return command + " from " + proposer;
            });
        }
        failure(follower.appendAsync("invalid", SHORT_TIMEOUT));
        List<String> expected = new ArrayList<>();
        for (Member proposer : cluster.membersExcept(leader)) {
            proposer.append("valid");
            expected.add("valid from " + proposer.id());
        }

        assertEveryMemberReads(expected);
    }

    @Test
    @Tag("extended")
    protected void commandSizeIsLimited() throws Exception {
        String largest = "x".repeat(ReplicatedLog.MAX_COMMAND_BYTES);

        assertSame(Outcome.NOT_APPLIED, outcome(leader.appendAsync(largest + "x", TIMEOUT)));
        assertSame(Outcome.NOT_APPLIED, outcome(follower.appendAsync(largest + "x", TIMEOUT)));
        assertEquals(1, follower.append(largest));

        assertEveryMemberReads(List.of(largest));
    }

    @Test
    @Tag("slow")
    protected void broadcastReachesEveryOtherMemberUpToTheSizeLimit() throws Exception {
        List<String> received = new CopyOnWriteArrayList<>();
        for (Member member : cluster.members()) {
            member.log().onBroadcast((from, bytes) -> received.add(from + ">" + member.id() + ":" + bytes.length));
        }
        int limit = ReplicatedLog.MAX_DATAGRAM_BYTES;
        ReplicatedLog sender = cluster.member("b").log();

        assertThrows(IllegalArgumentException.class, () -> sender.broadcast(new byte[limit + 1]));
        // Delivery is best effort, and two followers may not be connected yet.
        awaitUntil(() -> {
            sender.broadcast(new byte[limit]);
            return received.stream().distinct().count() >= 2;
        });
        assertEquals(
                List.of("b>a:" + limit, "b>c:" + limit),
                received.stream().distinct().sorted().toList());
    }

    @Test
    protected void statusDescribesTheClusterAndListenersSeeTheNextLeader() throws Exception {
        long appliedBefore = follower.log().status().appliedIndex();
        follower.append("command");
        awaitUntil(() -> follower.log().status().appliedIndex() > appliedBefore
                && follower.log().status().voters().equals(Set.copyOf(MEMBER_IDS)));
        RaftMemberStatus status = follower.log().status();
        assertEquals(follower.id(), status.self());
        assertEquals(Set.copyOf(MEMBER_IDS), status.connected());
        assertFalse(status.isLeader());
        List<RaftMemberStatus> seen = new CopyOnWriteArrayList<>();
        follower.log().onStatusChange(() -> seen.add(follower.log().status()));

        cluster.stop(leader.id());

        String successor = cluster.awaitLeader().id();
        awaitUntil(() -> seen.stream().anyMatch(each -> successor.equals(each.leader())));
        awaitUntil(() -> !follower.log().status().connected().contains(leader.id()));
    }

    @Test
    protected void closeFailsPendingAndLaterCallsAndIsIdempotent() throws Exception {
        cluster.isolate(leader.id());
        Duration forever = Duration.ofHours(1);
        CompletableFuture<byte[]> write = leader.appendAsync("pending", forever);
        CompletionStage<Void> read = leader.log().barrier(forever);

        leader.log().close();
        leader.log().close();

        failure(write);
        failure(read);
        assertSame(RaftRole.HALTED, leader.log().status().role());
        assertSame(Outcome.NOT_APPLIED, outcome(leader.appendAsync("late", forever)));
        failure(leader.log().barrier(forever));
    }

    @Test
    @Tag("slow")
    protected void leaderThatAppliesADifferentCommandHaltsAndTheOthersTakeOver() throws Exception {
        cluster.close();
        Map<String, FabricStateReplica> replicas = new HashMap<>();
        try {
            for (String id : MEMBER_IDS) {
                // Each member alters only the command whose request ID names it.
                ReplicatedLog log = CommandCorruptingLog.wrap(
                        cluster.newLog(id), command -> command.replace("corrupt-" + id, "altered"));
                replicas.put(id, ReplicaFactory.open(log, InstantSource.system()));
            }
            ReplicatedLog anyLog = Objects.requireNonNull(replicas.get("a")).log();
            awaitUntil(() -> anyLog.status().leader() != null
                    && anyLog.status().connected().containsAll(MEMBER_IDS));
            String leaderId = anyLog.status().leader();
            FabricStateReplica faulty = Objects.requireNonNull(replicas.get(leaderId));
            List<FabricStateReplica> healthy = replicas.values().stream()
                    .filter(replica -> !replica.equals(faulty))
                    .toList();

            submit(healthy.get(0), "corrupt-" + leaderId);

            awaitUntil(() -> faulty.log().status().role() == RaftRole.HALTED);
            assertInstanceOf(ReplicaDivergedException.class, faulty.haltCause());
            awaitUntil(() ->
                    healthy.stream().anyMatch(replica -> replica.log().status().isLeader()));
            submit(healthy.get(1), "later");
            assertEquals(
                    healthy.get(1).view().digest(),
                    get(healthy.get(0).freshView()).digest());
        } finally {
            replicas.values().forEach(FabricStateReplica::close);
        }
    }

    private static void submit(FabricStateReplica replica, String requestId) throws Exception {
        Command command = new ReserveAddress(Address.parse("10.0.0.9"), new NodeName("node"));
        get(replica.submit(Actor.system("test"), new RequestId(requestId), command));
    }

    private void assertEveryMemberReads(List<String> expected) throws Exception {
        cluster.awaitLeader();
        for (Member member : cluster.members()) {
            assertEquals(expected, member.read(), "commands of member " + member.id());
        }
    }

    private static Outcome outcome(CompletionStage<?> request) {
        return failure(request).outcome();
    }

    private static ReplicatedLogException failure(CompletionStage<?> request) {
        ExecutionException thrown = assertThrows(ExecutionException.class, () -> get(request));
        return assertInstanceOf(ReplicatedLogException.class, thrown.getCause());
    }
}
