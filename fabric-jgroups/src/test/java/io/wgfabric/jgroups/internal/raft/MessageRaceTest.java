package io.wgfabric.jgroups.internal.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.core.internal.log.contract.CommandRecordingReplica;
import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.jgroups.internal.storage.Snapshot;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.election.LeaderElected;
import org.jgroups.protocols.raft.election.PreVoteRequest;
import org.jgroups.protocols.raft.election.PreVoteResponse;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.protocols.raft.election.VoteResponse;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Delivers messages by hand to member c, in orders that are too rare to provoke on a channel. Terms are counted from
 * the first of the generation, and indexes from the snapshot with which c starts.
 */
final class MessageRaceTest {
    private static final long BASE_INDEX = 10;
    private static final MemberId A = new MemberId("a", 1);
    private static final MemberId B = new MemberId("b", 1);

    private final List<Message> sent = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();

    @TempDir
    Path directory;

    private Generation generation;
    private MemberId self;
    private CommandRecordingReplica replica;
    private DurableLog storage;
    private RaftTiming timing;
    private StateMachineAdapter machine;
    private HardenedElection election;
    private HardenedRaft raft;

    @BeforeEach
    void start() throws Exception {
        replica = new CommandRecordingReplica();
        storage = DurableLog.open(directory, "test", "c", () -> RaftLogMetricsListener.NONE, failures::add)
                .prepareForWriting();
        self = storage.member();
        generation = new Generation(1, List.of(A, B, self));
        if (storage.lastAppended() == 0) {
            storage.install(new Snapshot(
                    BASE_INDEX, term(0), generation, replica.snapshot().get()));
        }
        timing = new RaftTiming(Duration.ofMillis(1));
        var proposals = new ProposalTracker(proposal -> {}, timing, () -> RaftLogMetricsListener.NONE);
        machine = new StateMachineAdapter(replica, proposals, failures::add);
        var listener = (HardenedRaft.Listener) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {HardenedRaft.Listener.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("onFailure")) {
                        failures.add((Throwable) arguments[0]);
                    }
                    return null;
                });
        raft = new HardenedRaft(storage, machine, timing, new StallDetector(), listener);
        election = new HardenedElection(self, timing, () -> {});
        Protocol network = new Protocol() {
            @Override
            public @Nullable Object down(Message message) {
                sent.add(message);
                return null;
            }
        };
        election.raft(raft).setDownProtocol(network).setAddress(self.address());
        raft.setDownProtocol(network).setAddress(self.address());
        raft.init();
        raft.start();
        raft.stopThread(); // this test takes its place
        election.setGeneration(generation);
    }

    @AfterEach
    void stop() {
        storage.release();
        assertEquals(List.of(), failures);
    }

    private long term(long number) {
        return generation.firstTerm() + number;
    }

    private LogEntry entry(long term, String command) {
        return new LogEntry(
                term(term), new Proposal(Proposal.Kind.COMMAND, term(term), 1, 1, command.getBytes(UTF_8)).encode());
    }

    private AppendResult append(long term, long previousIndex, long previousTerm, long commit, LogEntry... entries) {
        raft.currentTerm(term(term));
        return raft.impl()
                .handleAppendEntriesRequest(
                        LogEntries.create(entries),
                        A.address(),
                        BASE_INDEX + previousIndex,
                        term(previousTerm),
                        0,
                        BASE_INDEX + commit);
    }

    private long lastIndex() {
        return storage.lastAppended() - BASE_INDEX;
    }

    /** Delivers a message of the election protocol, and returns whether c has sent anything in response. */
    private boolean deliver(MemberId sender, RaftHeader header) {
        sent.clear();
        election.up(new EmptyMessage(self.address()).setSrc(sender.address()).putHeader(election.getId(), header));
        return !sent.isEmpty();
    }

    private void vote(MemberId voter, long term, long lastTerm, long lastIndex) {
        deliver(voter, new VoteResponse(term(term), term(lastTerm), BASE_INDEX + lastIndex));
    }

    /** Makes c time out, win a pre-vote and ask for votes in the given term. */
    private void startRound(long term) {
        raft.currentTerm(term(term - 1));
        for (sent.clear(); sent.isEmpty(); election.tick()) {
            timing.advance();
        }
        deliver(self, new PreVoteResponse().currTerm(term(term - 1)));
        deliver(A, new PreVoteResponse().currTerm(term(term - 1)));
        assertEquals(term(term), raft.currentTerm());
    }

    private void lead(long term) {
        deliver(A, new LeaderElected(self.address()).currTerm(term(term)));
        raft.process(List.of());
    }

    private void respond(Address follower, AppendResult.Result result, long index) {
        var response = new AppendEntriesResponse(raft.currentTerm(), new AppendResult(result, BASE_INDEX + index));
        raft.up(new EmptyMessage(self.address()).setSrc(follower).putHeader(raft.getId(), response));
    }

    @Test
    void mismatchOfThePreviousEntryDeletesNothing() {
        append(1, 0, 0, 0, entry(1, "acknowledged"), entry(1, "stale"));

        assertFalse(append(2, 2, 2, 0, entry(2, "new")).success());

        assertEquals(2, lastIndex());
    }

    @Test
    void followerAcknowledgesAndCommitsOnlyWhatItCompared() {
        append(1, 0, 0, 0, entry(1, "shared"), entry(1, "stale"));

        assertEquals(BASE_INDEX + 1, append(2, 0, 0, 2, entry(1, "shared")).index());

        assertEquals(List.of("shared"), replica.commands());
    }

    @Test
    void batchWithMatchingHeadReplacesConflictingTail() {
        append(1, 0, 0, 0, entry(1, "shared"), entry(1, "stale"), entry(1, "also stale"));

        assertTrue(append(2, 0, 0, 2, entry(1, "shared"), entry(2, "new")).success());

        assertEquals(List.of("shared", "new"), replica.commands());
        assertEquals(2, lastIndex());
    }

    @Test
    void outdatedLeaderCannotReplaceEntriesThatWereFetchedAsCommitted() {
        raft.appendCommitted(BASE_INDEX, LogEntries.create(entry(1, "committed")));

        assertFalse(append(2, 0, 0, 0, entry(2, "outdated")).success());
        assertFalse(append(2, 1, 2, 0, entry(2, "outdated")).success());

        assertEquals(1, lastIndex());
    }

    @Test
    void lateSnapshotDoesNotRollBackAcknowledgedEntries() {
        append(1, 0, 0, 1, entry(1, "committed"), entry(1, "in the snapshot"), entry(1, "acknowledged"));
        byte[] state = replica.snapshot().get();

        raft.install(new Snapshot(BASE_INDEX + 1, term(1), generation, new byte[0]));
        raft.install(new Snapshot(BASE_INDEX + 2, term(1), generation, state));

        assertEquals(3, lastIndex());
    }

    @Test
    void commandThatWasAppendedInAnotherTermHasNoEffect() {
        append(2, 0, 0, 2, entry(1, "retried").term(term(2)), entry(2, "retried"));

        assertEquals(List.of("retried"), replica.commands());
    }

    @Test
    void entriesAfterAStopEntryAreDiscardedAlthoughTheyAreCommitted() throws Exception {
        Generation next = generation.without("b");
        var stop = new LogEntry(term(1), Proposal.stop(term(1), next).encode());

        append(1, 0, 0, 3, entry(1, "before"), stop, entry(1, "after"));
        stop();
        start();

        assertEquals(List.of("before"), replica.commands());
        assertEquals(2, lastIndex());
        assertEquals(next, machine.generation());
        assertEquals(next.firstTerm(), raft.currentTerm());
    }

    @Test
    void restartCompletesAGenerationChangeThatWasInterruptedAfterTheCommit() throws Exception {
        Generation next = generation.without("b");
        append(1, 0, 0, 0, new LogEntry(term(1), Proposal.stop(term(1), next).encode()), entry(1, "after"));
        storage.commitIndex(BASE_INDEX + 1);

        stop();
        start();

        assertEquals(1, lastIndex());
        assertEquals(next.firstTerm(), storage.currentTerm());
    }

    @Test
    void appendOfEarlierTermIsIgnoredAfterVoting() {
        assertTrue(deliver(B, new VoteRequest(term(2))));

        raft.up(new ObjectMessage(self.address(), LogEntries.create(entry(1, "late")))
                .setSrc(A.address())
                .putHeader(raft.getId(), new AppendEntriesRequest(A.address(), term(1), BASE_INDEX, term(0), 0, 0)));

        assertEquals(0, lastIndex());
    }

    @Test
    void memberVotesOncePerTermAcrossRestarts() throws Exception {
        assertTrue(deliver(A, new VoteRequest(term(1))));
        assertFalse(deliver(B, new VoteRequest(term(1))));

        stop();
        start();

        assertFalse(deliver(B, new VoteRequest(term(1))));
        assertTrue(deliver(B, new VoteRequest(term(2))));
    }

    @Test
    void preVoteIsGrantedOnlyWithoutALeaderAndChangesNoTerm() {
        assertTrue(deliver(B, new PreVoteRequest().currTerm(term(7))));
        append(1, 0, 0, 0);

        assertFalse(deliver(B, new PreVoteRequest().currTerm(term(7))));
        assertEquals(term(1), raft.currentTerm());
    }

    @Test
    void voteOfEarlierRoundDoesNotCount() {
        startRound(2);
        vote(self, 2, 1, 5);

        vote(A, 1, 1, 9);
        assertNull(raft.leader());

        vote(A, 2, 1, 9);
        assertEquals(A.address(), raft.leader());
    }

    @Test
    void collectorWinsATie() {
        startRound(2);

        vote(A, 2, 0, 0);
        vote(B, 2, 0, 0);
        vote(self, 2, 0, 0);

        assertTrue(raft.isLeader());
    }

    @Test
    void memberDoesNotLeadATermAgainAfterResigningOrRestarting() throws Exception {
        lead(1);
        assertTrue(raft.isLeader());

        raft.setLeaderAndTerm(null);
        lead(1);
        assertFalse(raft.isLeader());

        stop();
        start();
        lead(1);
        assertFalse(raft.isLeader());
    }

    @Test
    void leaderCommitsEntryOfEarlierTermOnlyWithOneOfItsOwn() {
        append(1, 0, 0, 0, entry(1, "earlier"));
        lead(2);

        respond(A.address(), AppendResult.Result.OK, 1);
        assertEquals(List.of(), replica.commands());

        respond(A.address(), AppendResult.Result.OK, 2);
        assertEquals(List.of("earlier"), replica.commands());
    }

    @Test
    void lateAcknowledgmentDoesNotSetAFollowerBack() {
        lead(1);
        respond(A.address(), AppendResult.Result.OK, 1);

        respond(A.address(), AppendResult.Result.OK, 0);

        assertEquals(BASE_INDEX + 1, raft.matchIndex(A));
    }
}
