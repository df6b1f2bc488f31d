package io.wgfabric.raft.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how a follower tracks the requests that it forwards. The test plays the network and the apply thread. */
class RaftProposalTrackerTest {
    private static final long ORIGIN = 77;
    private static final byte[] COMMAND = "command".getBytes(UTF_8);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<RaftFrame> sent = new ArrayList<>();
    private final RaftEventQueue mailbox = new RaftEventQueue();
    private final FrameSender network = (member, frame) -> sent.add(frame);
    private long nanos;
    private final RaftProposalTracker proposals =
            new RaftProposalTracker("b", ORIGIN, 10, network, mailbox, Runnable::run, () -> nanos, () -> "no quorum");

    private void advance(long millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
        proposals.tick();
    }

    private void setLeader(long term, @Nullable String id) {
        proposals.onLeadershipChanged(new RaftProposalTracker.Leadership(term, id));
    }

    private CompletableFuture<byte[]> append() {
        return proposals.append(COMMAND, TIMEOUT);
    }

    private CompletableFuture<Void> read() {
        return proposals.query(PendingRaftQuery.Kind.READ, "", TIMEOUT);
    }

    private RaftFrame.ForwardedProposal forwardedAt(int index) {
        assertTrue(sent.size() > index, sent.toString());
        return assertInstanceOf(RaftFrame.ForwardedProposal.class, sent.get(index));
    }

    private static RaftEntry entry(long index, long term, RaftFrame.ForwardedProposal forwarded) {
        return new RaftEntry(
                index, term, RaftEntry.Kind.COMMAND, forwarded.origin(), forwarded.requestId(), forwarded.command());
    }

    private static ReplicatedLogException failure(CompletableFuture<?> future) {
        assertTrue(future.isDone());
        CompletionException thrown = assertThrows(CompletionException.class, future::join);
        return assertInstanceOf(ReplicatedLogException.class, thrown.getCause());
    }

    @Test
    void ignoresResponseToEarlierIncarnation() {
        setLeader(1, "a");
        CompletableFuture<Void> lost = read();
        RaftFrame.QueryRequest oldRequest = assertInstanceOf(RaftFrame.QueryRequest.class, sent.get(0));
        RaftProposalTracker restarted = new RaftProposalTracker(
                "b", ORIGIN << 32, 10, network, mailbox, Runnable::run, System::nanoTime, () -> "no quorum");
        restarted.onLeadershipChanged(new RaftProposalTracker.Leadership(1, "a"));
        CompletableFuture<Void> read = restarted.query(PendingRaftQuery.Kind.READ, "", TIMEOUT);
        restarted.handleFrame("a", new RaftFrame.QueryResponse(oldRequest.requestId(), null, 0));
        assertFalse(read.isDone());
        assertFalse(lost.isDone());
    }

    @Test
    void commandWaitsForLeaderAndCompletesWhenAppliedLocally() {
        CompletableFuture<byte[]> result = append();
        assertTrue(sent.isEmpty());
        setLeader(3, "a");
        RaftFrame.ForwardedProposal forwarded = forwardedAt(0);
        assertEquals(3, forwarded.term());
        RaftEntry foreign = new RaftEntry(8, 3, RaftEntry.Kind.COMMAND, ORIGIN + 1, forwarded.requestId(), COMMAND);
        proposals.onApplied(foreign, new byte[] {9});
        assertFalse(result.isDone(), "another member's entry with the same request ID must not complete the command");
        proposals.onApplied(entry(9, 3, forwarded), new byte[] {1});
        assertArrayEquals(new byte[] {1}, result.join());
    }

    @Test
    void resendsToNewLeaderOnlyAfterLaterTermIsApplied() {
        CompletableFuture<byte[]> result = append();
        setLeader(3, "a");
        setLeader(4, "c");
        proposals.tick();
        assertEquals(1, sent.size(), "must not resend while the command may be in the new leader's log");
        proposals.onNewTermApplied(4);
        RaftFrame.ForwardedProposal resent = forwardedAt(1);
        assertEquals(4, resent.term());
        proposals.onApplied(entry(12, 4, resent), new byte[] {2});
        assertArrayEquals(new byte[] {2}, result.join());
    }

    @Test
    void doesNotResendCommandCommittedByNewLeader() {
        CompletableFuture<byte[]> result = append();
        setLeader(3, "a");
        setLeader(4, "c");
        proposals.onApplied(entry(9, 3, forwardedAt(0)), new byte[] {1});
        proposals.onNewTermApplied(4);
        assertArrayEquals(new byte[] {1}, result.join());
        assertEquals(1, sent.size());
    }

    @Test
    void retriesRejectedCommandAndIgnoresStaleRejection() {
        CompletableFuture<byte[]> result = append();
        setLeader(3, "a");
        RaftFrame.ProposalRejection rejected =
                new RaftFrame.ProposalRejection(3, forwardedAt(0).requestId());
        proposals.handleFrame("a", rejected);
        proposals.tick();
        assertEquals(2, sent.size());
        proposals.handleFrame("a", rejected);
        proposals.tick();
        assertEquals(2, sent.size(), "a stale rejection must not trigger another attempt");
        assertFalse(result.isDone());
    }

    @Test
    void attemptCounterNeverOverflowsIntoNextRequestId() {
        setLeader(3, "a");
        CompletableFuture<byte[]> rejected = append();
        CompletableFuture<byte[]> other = append();
        RaftFrame.ForwardedProposal otherFrame = forwardedAt(1);
        RaftFrame.ForwardedProposal last = forwardedAt(0);
        for (int i = 0; i < 10_000; i++) {
            proposals.handleFrame("a", new RaftFrame.ProposalRejection(3, last.requestId()));
            proposals.tick();
            last = assertInstanceOf(RaftFrame.ForwardedProposal.class, sent.get(sent.size() - 1));
            assertTrue(last.requestId() <= otherFrame.requestId(), "attempt " + i);
        }
        assertTrue(sent.size() < 5_000, "the number of attempts must be bounded");
        proposals.onApplied(entry(9, 3, otherFrame), new byte[] {1});
        assertArrayEquals(new byte[] {1}, other.join());
        assertFalse(rejected.isDone());
        advance(TIMEOUT.toMillis());
        assertSame(Outcome.NOT_APPLIED, failure(rejected).outcome());
    }

    @Test
    void resendsToSameLeaderWithSameAttemptId() {
        CompletableFuture<byte[]> result = append();
        setLeader(3, "a");
        advance(900);
        assertEquals(1, sent.size(), "must not resend before the resend interval");
        advance(200);
        assertEquals(2, sent.size());
        assertEquals(forwardedAt(0).requestId(), forwardedAt(1).requestId());
        assertEquals(3, forwardedAt(1).term());
        proposals.onApplied(entry(9, 3, forwardedAt(1)), new byte[] {1});
        assertArrayEquals(new byte[] {1}, result.join());
        advance(2000);
        assertEquals(2, sent.size());
    }

    @Test
    void duplicateForwardedCommandIsProposedOnce() {
        RaftFrame.ForwardedProposal first = new RaftFrame.ForwardedProposal(3, 5, 7 << 12, COMMAND);
        proposals.handleFrame("c", first);
        proposals.handleFrame("c", first);
        proposals.handleFrame("d", new RaftFrame.ForwardedProposal(3, 6, 7 << 12, COMMAND));
        assertEquals(List.of("c", "d"), drainProposers());

        proposals.onRejected(new RaftStepOutput.RejectedProposal(
                new RaftEvent.Proposal(3, "c", 5, 7 << 12, COMMAND), RejectReason.NOT_LEADER));
        proposals.handleFrame("c", first);
        RaftFrame rejection = new RaftFrame.ProposalRejection(3, 7 << 12);
        assertEquals(List.of(rejection, rejection), sent, "the rejection must be repeated in case the first was lost");
        proposals.handleFrame("c", new RaftFrame.ForwardedProposal(4, 5, (7 << 12) + 1, COMMAND));
        proposals.handleFrame("c", first);
        assertEquals(List.of("c"), drainProposers(), "a late duplicate of an earlier attempt must be dropped");
    }

    private List<String> drainProposers() {
        List<RaftEvent> events = new ArrayList<>();
        mailbox.drainTo(events);
        return events.stream().map(event -> ((RaftEvent.Proposal) event).from()).toList();
    }

    @Test
    void timeoutOutcomeDependsOnWhetherCommandWasSent() {
        CompletableFuture<byte[]> neverSent = proposals.append(COMMAND, Duration.ZERO);
        proposals.tick();
        assertSame(Outcome.NOT_APPLIED, failure(neverSent).outcome());
        setLeader(3, "a");
        CompletableFuture<byte[]> sentOnce = proposals.append(COMMAND, Duration.ZERO);
        proposals.tick();
        assertSame(Outcome.UNKNOWN, failure(sentOnce).outcome());
    }

    @Test
    void rejectsRequestsAfterNoLeaderTimeout() {
        advance(0);
        CompletableFuture<byte[]> command = append();
        CompletableFuture<Void> read = read();
        CompletableFuture<Void> change = proposals.query(PendingRaftQuery.Kind.ADD_VOTER, "d", TIMEOUT);
        advance(2999);
        assertFalse(command.isDone() || read.isDone() || change.isDone());
        advance(1);
        for (CompletableFuture<?> rejected : List.of(command, read, change)) {
            assertTrue(failure(rejected).isNoQuorum());
            assertSame(Outcome.NOT_APPLIED, failure(rejected).outcome());
        }
        assertEquals("no quorum", failure(append()).getMessage());
        assertTrue(failure(read()).isNoQuorum());
        setLeader(3, "a");
        assertFalse(append().isDone(), "requests must be accepted once there is a leader again");
        assertEquals(1, sent.size(), "rejected requests must not be sent later");
    }

    @Test
    void sendsPendingCommandAfterElection() {
        setLeader(3, "a");
        advance(10);
        setLeader(4, null);
        advance(10);
        CompletableFuture<byte[]> result = append();
        advance(1500);
        setLeader(4, "c");
        advance(5000);
        assertFalse(result.isDone());
        proposals.onApplied(entry(9, 4, forwardedAt(0)), new byte[] {1});
        assertArrayEquals(new byte[] {1}, result.join());
    }

    @Test
    void sentWritesStayPendingUntilTimeoutAfterQuorumLoss() {
        setLeader(3, "a");
        CompletableFuture<byte[]> command = proposals.append(COMMAND, Duration.ofSeconds(8));
        CompletableFuture<Void> change =
                proposals.query(PendingRaftQuery.Kind.REMOVE_VOTER, "d", Duration.ofSeconds(8));
        CompletableFuture<Void> read = proposals.query(PendingRaftQuery.Kind.READ, "", Duration.ofSeconds(8));
        setLeader(4, null);
        advance(0);
        advance(7999);
        assertTrue(failure(read).isNoQuorum());
        assertFalse(command.isDone() || change.isDone());
        advance(1);
        assertSame(Outcome.UNKNOWN, failure(command).outcome());
        assertSame(Outcome.UNKNOWN, failure(change).outcome());
    }

    @Test
    void noQuorumMessageListsUnreachableVoters() {
        assertEquals(
                "no quorum (2 of 3 managers unreachable: m-b, m-c); writes are rejected until 1 more is reachable",
                noLeaderMessage(Set.of("m-a", "m-b", "m-c"), Set.of("m-a", "m-x")));
        assertTrue(noLeaderMessage(Set.of("a", "b", "c", "d"), Set.of("a")).contains("until 2 more are reachable"));
        assertTrue(noLeaderMessage(Set.of("a", "b", "c"), Set.of("a", "b")).contains("2 of 3 managers are connected"));
        assertTrue(noLeaderMessage(Set.of(), Set.of("a")).contains("not received the Raft log"));
    }

    private static String noLeaderMessage(Set<String> voters, Set<String> connected) {
        return NoLeaderErrorFormatter.of(new RaftMemberStatus(
                "m-a", RaftMemberStatus.Role.FOLLOWER, null, 1, 0, 0, new TreeSet<>(voters), connected));
    }

    @Test
    void snapshotInstallFailsPendingCommandWithUnknownOutcome() {
        setLeader(3, "a");
        CompletableFuture<byte[]> result = append();
        proposals.onSnapshotInstalled(new SnapshotMeta(100, 3, VoterConfiguration.of(Set.of("a", "b", "c"))));
        assertSame(Outcome.UNKNOWN, failure(result).outcome());
    }

    @Test
    void readIsRetriedAndWaitsForAppliedIndex() {
        setLeader(3, "a");
        CompletableFuture<Void> read = read();
        RaftFrame.QueryRequest request = assertInstanceOf(RaftFrame.QueryRequest.class, sent.get(0));
        proposals.handleFrame("a", new RaftFrame.QueryResponse(request.requestId(), RejectReason.NOT_LEADER, 0));
        setLeader(4, "c");
        assertEquals(request, sent.get(1));
        proposals.handleFrame("c", new RaftFrame.QueryResponse(request.requestId(), null, 20));
        assertFalse(read.isDone());
        proposals.onAppliedUpTo(19);
        assertFalse(read.isDone());
        proposals.onAppliedUpTo(20);
        assertTrue(read.isDone() && !read.isCompletedExceptionally());
    }

    @Test
    void forwardedCommandReachesCoreWithSenderId() throws InterruptedException {
        proposals.handleFrame("c", new RaftFrame.ForwardedProposal(5, 1, 2, COMMAND));
        List<RaftEvent> events = new ArrayList<>();
        mailbox.take(events, 0);
        RaftEvent.Proposal proposal = assertInstanceOf(RaftEvent.Proposal.class, events.get(0));
        assertEquals("c", proposal.from());
        assertEquals(5, proposal.term());
    }

    @Test
    void enforcesPendingLimitAndFailsAllRequestsAfterStop() {
        List<CompletableFuture<byte[]>> pending = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            pending.add(append());
        }
        assertSame(Outcome.NOT_APPLIED, failure(append()).outcome());
        proposals.stop(new IllegalStateException("disk"));
        pending.forEach(future -> assertSame(Outcome.UNKNOWN, failure(future).outcome()));
        assertSame(Outcome.NOT_APPLIED, failure(append()).outcome());
        assertSame(Outcome.NOT_APPLIED, failure(read()).outcome());
    }

    @Test
    void framesRoundTrip() {
        List<RaftFrame> frames = List.of(
                new RaftFrame.ProposalRejection(1, 2),
                new RaftFrame.QueryRequest(3, PendingRaftQuery.Kind.ADD_VOTER, "zoë"),
                new RaftFrame.QueryResponse(4, RejectReason.BUSY, 5),
                new RaftFrame.QueryResponse(4, null, 5));
        for (RaftFrame frame : frames) {
            byte[] bytes = RaftFrame.encode(frame);
            assertEquals(frame, RaftFrame.decode(bytes, 0, bytes.length));
        }
        byte[] forwarded = RaftFrame.encode(new RaftFrame.ForwardedProposal(1, 2, 3, COMMAND));
        assertArrayEquals(forwarded, RaftFrame.encode(RaftFrame.decode(forwarded, 0, forwarded.length)));
        assertThrows(RuntimeException.class, () -> RaftFrame.decode(new byte[] {1, 99}, 0, 2));
        assertThrows(RuntimeException.class, () -> RaftFrame.decode(new byte[] {2, 1}, 0, 2));
    }
}
