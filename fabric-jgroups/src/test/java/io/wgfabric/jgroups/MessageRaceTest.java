package io.wgfabric.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.View;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.InstallSnapshotRequest;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.protocols.raft.election.VoteResponse;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Delivers messages by hand to member c, in orders that are too rare to provoke on a channel. */
final class MessageRaceTest {
    private static final List<String> MEMBERS = List.of("a", "b", "c");

    private final Address a = new Membership("test", "a", MEMBERS).newAddress();
    private final Address b = new Membership("test", "b", MEMBERS).newAddress();
    private final Membership membership = new Membership("test", "c", MEMBERS);
    private final Address c = membership.newAddress();
    private final List<Message> sent = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();

    @TempDir
    Path directory;

    private CommandRecordingReplica replica;
    private DurableLog storage;
    private HardenedElection election;
    private HardenedRaft raft;

    @BeforeEach
    void start() throws Exception {
        replica = new CommandRecordingReplica();
        storage = DurableLog.open(directory, "c", () -> RaftLogMetricsListener.NONE, failures::add);
        var proposals = new ProposalTracker(
                new ScheduledThreadPoolExecutor(0),
                Runnable::run,
                () -> RaftLogMetricsListener.NONE,
                () -> "no leader");
        election = new HardenedElection(storage);
        var machine = new StateMachineAdapter(replica, proposals, failures::add);
        raft = new HardenedRaft(membership, storage, election, machine, Runnable::run, () -> {});
        Protocol network = new Protocol() {
            @Override
            public @Nullable Object down(Message message) {
                sent.add(message);
                return null;
            }

            @Override
            public @Nullable Object down(Event event) {
                return null;
            }
        };
        election.raft(raft).setDownProtocol(network).setAddress(c);
        raft.setDownProtocol(network).setAddress(c);
        raft.init();
        raft.replay();
        raft.start();
        raft.stop(); // ends the Raft thread; this test takes its place
        install(a, b, c);
    }

    @AfterEach
    void stop() {
        storage.release();
        assertEquals(List.of(), failures);
    }

    private void install(Address... members) {
        election.down(new Event(Event.VIEW_CHANGE, View.create(a, 1, members)));
    }

    private static LogEntry entry(long term, String command) {
        return new LogEntry(term, new Proposal(Proposal.Kind.COMMAND, term, 1, 1, command.getBytes(UTF_8)).encode());
    }

    private AppendResult append(long term, long previousIndex, long previousTerm, long commit, LogEntry... entries) {
        raft.currentTerm(term);
        long entryTerm = entries.length == 0 ? term : entries[0].term();
        return raft.impl()
                .handleAppendEntriesRequest(
                        LogEntries.create(entries), a, previousIndex, previousTerm, entryTerm, commit);
    }

    private void vote(Address voter, long term, long lastTerm, long lastIndex) {
        election.up(new EmptyMessage(c)
                .setSrc(voter)
                .putHeader(election.getId(), new VoteResponse(term, lastTerm, lastIndex)));
    }

    private void startRound(long term) {
        raft.currentTerm(term);
        election.getVotes().reset(a, b, c);
    }

    private boolean grantsVote(Address collector, long term) {
        sent.clear();
        election.up(new EmptyMessage(c).setSrc(collector).putHeader(election.getId(), new VoteRequest(term)));
        return !sent.isEmpty();
    }

    @Test
    void mismatchOfThePreviousEntryDeletesNothing() {
        append(1, 0, 0, 0, entry(1, "acknowledged"), entry(1, "stale"));

        assertFalse(append(2, 2, 2, 0, entry(2, "new")).success());

        assertEquals(2, storage.lastAppended());
    }

    @Test
    void followerAcknowledgesAndCommitsOnlyWhatItCompared() {
        append(1, 0, 0, 0, entry(1, "shared"), entry(1, "stale"));

        assertEquals(1, append(2, 0, 0, 2, entry(1, "shared")).index());

        assertEquals(List.of("shared"), replica.commands());
    }

    @Test
    void batchWithMatchingHeadReplacesConflictingTail() {
        append(1, 0, 0, 0, entry(1, "shared"), entry(1, "stale"), entry(1, "also stale"));

        assertEquals(2, append(2, 0, 0, 2, entry(1, "shared"), entry(2, "new")).index());

        assertEquals(List.of("shared", "new"), replica.commands());
        assertEquals(2, storage.lastAppended());
    }

    @Test
    void lateSnapshotDoesNotRollBackAcknowledgedEntries() {
        append(1, 0, 0, 1, entry(1, "committed"), entry(1, "in the snapshot"), entry(1, "acknowledged"));

        raft.handleUpRequest(new BytesMessage(c, new byte[8]).setSrc(a), new InstallSnapshotRequest(1, a, 2, 1));

        assertEquals(3, storage.lastAppended());
        assertEquals(0, replica.restoreCount());
    }

    @Test
    void commandThatWasAppendedInAnotherTermHasNoEffect() {
        append(2, 0, 0, 2, entry(1, "retried").term(2), entry(2, "retried"));

        assertEquals(List.of("retried"), replica.commands());
    }

    @Test
    void appendOfEarlierTermIsIgnoredAfterVoting() {
        assertTrue(grantsVote(b, 2));

        raft.handleUpRequest(
                new ObjectMessage(c, LogEntries.create(entry(1, "late"))).setSrc(a),
                new AppendEntriesRequest(a, 1, 0, 0, 1, 0));

        assertEquals(0, storage.lastAppended());
    }

    @Test
    void memberVotesOncePerTermAcrossRestarts() throws Exception {
        assertTrue(grantsVote(a, 1));
        stop();
        start();

        assertEquals(List.of(false, false, true), List.of(grantsVote(b, 1), grantsVote(a, 1), grantsVote(b, 2)));
    }

    @Test
    void voteOfEarlierRoundDoesNotCount() {
        startRound(2);
        vote(c, 2, 1, 5);
        vote(a, 1, 1, 5);
        assertNull(election.determineLeader());

        vote(a, 2, 1, 5);
        assertEquals(a, election.determineLeader());
    }

    @Test
    void voterWithTheLongestLogCannotBeSkippedByLeavingTheView() {
        startRound(2);
        vote(b, 2, 1, 9);
        vote(c, 2, 1, 5);

        install(a, c);

        assertNull(election.determineLeader());
    }

    @Test
    void emptyLogCountsOnlyIfEveryMemberVoted() {
        startRound(2);
        vote(b, 2, 0, 0);
        vote(c, 2, 1, 5);
        assertNull(election.determineLeader());

        vote(a, 2, 1, 9);
        assertEquals(a, election.determineLeader());
    }

    @Test
    void newClusterWaitsForEveryMemberInTheView() {
        startRound(1);
        vote(b, 1, 0, 0);
        vote(c, 1, 0, 0);
        assertNull(election.determineLeader());
    }

    @Test
    void memberWithEmptyDiskReportsNoLogUntilItHasCaughtUp() {
        append(1, 2, 1, 2);
        append(1, 0, 0, 2, entry(1, "first"));
        assertTrue(storage.isRecovering());
        assertTrue(grantsVote(a, 2));
        assertEquals(0, Headers.lastLogTerm(sent.get(0).getHeader(election.getId())));

        append(2, 1, 1, 2, entry(1, "second"), entry(2, "third"));

        assertTrue(grantsVote(a, 3));
        assertEquals(2, Headers.lastLogTerm(sent.get(0).getHeader(election.getId())));
    }
}
