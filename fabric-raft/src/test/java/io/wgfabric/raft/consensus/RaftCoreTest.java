package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftMessage.AppendRequest;
import io.wgfabric.raft.consensus.RaftMessage.AppendResponse;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotRequest;
import io.wgfabric.raft.consensus.RaftMessage.TimeoutNow;
import io.wgfabric.raft.consensus.RaftMessage.VoteRequest;
import io.wgfabric.raft.consensus.RaftMessage.VoteResponse;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a single {@link RaftCore} by passing messages to it directly. */
class RaftCoreTest {
    private static final VoterConfiguration ABC = VoterConfiguration.of(List.of("a", "b", "c"));
    private static final RaftSettings SETTINGS = RaftSettings.defaults().withFixedTiming(300, 60);
    private static final SnapshotMeta NO_SNAPSHOT = SnapshotMeta.NONE;

    private long now;

    private static PersistentRaftState state(long term, @Nullable String vote, RaftEntry... entries) {
        return new PersistentRaftState(term, vote, false, NO_SNAPSHOT, 0, 0, 0, List.of(entries), 0);
    }

    private static RaftCore core(PersistentRaftState state) {
        return new RaftCore("a", SETTINGS, bound -> 0, state);
    }

    private static RaftEntry initialConfiguration(VoterConfiguration configuration) {
        return RaftEntry.configuration(1, 1, configuration);
    }

    private static RaftEntry command(long index, long term) {
        return new RaftEntry(index, term, RaftEntry.Kind.COMMAND, 1, index, new byte[] {1});
    }

    private RaftStepOutput step(RaftCore core, RaftEvent... events) {
        return core.step(now, List.of(events));
    }

    private RaftStepOutput receive(RaftCore core, String from, RaftMessage message) {
        return step(core, new RaftEvent.MessageReceived(from, message));
    }

    private static List<RaftMessage> messagesTo(String member, RaftStepOutput effects) {
        return Stream.concat(effects.earlyMessages().stream(), effects.messages().stream())
                .filter(send -> send.to().equals(member))
                .map(RaftStepOutput.OutboundMessage::message)
                .toList();
    }

    private static RaftMessage onlyMessageTo(String member, RaftStepOutput effects) {
        List<RaftMessage> messages = messagesTo(member, effects);
        assertEquals(1, messages.size(), messages.toString());
        return messages.get(0);
    }

    private void assertReply(RaftMessage expected, RaftCore core, String from, RaftMessage request) {
        assertEquals(expected, onlyMessageTo(from, receive(core, from, request)));
    }

    /** Advances a newly created Raft core by the given number of election timeouts. */
    private RaftStepOutput waitTimeouts(RaftCore core, int timeouts) {
        step(core);
        now += timeouts * SETTINGS.electionMillis();
        return step(core);
    }

    /**
     * Makes the given member win an election with the vote of member "b". Its no-op entry is persisted only locally.
     */
    private void elect(RaftCore core) {
        waitTimeouts(core, 2);
        assertSame(Role.PRE_CANDIDATE, core.role());
        receive(core, "b", new VoteResponse(core.term() + 1, true, true));
        assertSame(Role.CANDIDATE, core.role());
        receive(core, "b", new VoteResponse(core.term(), false, true));
        assertSame(Role.LEADER, core.role());
        step(core, new RaftEvent.LogPersisted(core.lastIndex()));
    }

    /** Returns a leader whose initial no-op entry has been acknowledged by member "b" and committed. */
    private RaftCore establishedLeader(PersistentRaftState state) {
        RaftCore core = core(state);
        elect(core);
        receive(core, "b", new AppendResponse(core.term(), 0, true, core.lastIndex(), 0));
        assertEquals(core.lastIndex(), core.commitIndex());
        return core;
    }

    @Test
    void persistsVoteBeforeRespondingAndVotesOncePerTerm() {
        RaftCore core = core(state(1, null, initialConfiguration(ABC)));
        RaftStepOutput effects = receive(core, "b", new VoteRequest(2, false, false, 1, 1));
        assertEquals(new RaftStepOutput.HardState(2, "b"), effects.hardState());
        assertEquals(new VoteResponse(2, false, true), onlyMessageTo("b", effects));
        assertTrue(effects.earlyMessages().isEmpty());
        assertReply(new VoteResponse(2, false, false), core, "c", new VoteRequest(2, false, false, 9, 2));
        assertReply(new VoteResponse(2, false, true), core, "b", new VoteRequest(2, false, false, 1, 1));
    }

    @Test
    void deniesVoteToCandidateWithStaleLog() {
        RaftCore core = core(state(3, null, initialConfiguration(ABC), command(2, 3)));
        assertReply(new VoteResponse(4, false, false), core, "b", new VoteRequest(4, false, false, 5, 2));
        assertReply(new VoteResponse(5, false, false), core, "b", new VoteRequest(5, false, false, 1, 3));
    }

    @Test
    void ignoresVotesFromNonVotersAndOtherRounds() {
        RaftCore core = core(state(1, null, initialConfiguration(ABC)));
        waitTimeouts(core, 1);
        receive(core, "x", new VoteResponse(2, true, true));
        assertSame(Role.PRE_CANDIDATE, core.role(), "a non-voter's pre-vote must not count");
        receive(core, "b", new VoteResponse(3, true, true));
        assertSame(Role.PRE_CANDIDATE, core.role(), "a pre-vote for another term must not count");
        receive(core, "b", new VoteResponse(2, true, true));
        assertSame(Role.CANDIDATE, core.role());
        receive(core, "b", new VoteResponse(1, false, true));
        receive(core, "c", new VoteResponse(3, true, true));
        assertSame(Role.CANDIDATE, core.role());
        receive(core, "c", new VoteResponse(2, false, true));
        assertSame(Role.LEADER, core.role());
    }

    @Test
    void leaderLeaseBlocksCandidatesExceptDuringTransfer() {
        RaftCore core = core(state(1, null, initialConfiguration(ABC)));
        receive(core, "b", new AppendRequest(2, 0, 1, 1, 1, List.of()));
        assertEquals(List.of(), messagesTo("c", receive(core, "c", new VoteRequest(9, true, false, 9, 9))));
        assertEquals(List.of(), messagesTo("c", receive(core, "c", new VoteRequest(9, false, false, 9, 9))));
        assertEquals(2, core.term());
        assertReply(new VoteResponse(3, false, true), core, "c", new VoteRequest(3, false, true, 1, 1));
    }

    @Test
    void leaderStepsDownOnResponseWithHigherTerm() {
        RaftCore higherTermCore = core(state(9, null, initialConfiguration(ABC)));
        AppendResponse response = (AppendResponse)
                onlyMessageTo("b", receive(higherTermCore, "b", new AppendRequest(2, 0, 1, 1, 1, List.of())));
        assertEquals(9, response.term());
        assertFalse(response.success());
        RaftCore leader = establishedLeader(state(1, null, initialConfiguration(ABC)));
        receive(leader, "c", new AppendResponse(9, 0, false, 0, 0));
        assertSame(Role.FOLLOWER, leader.role());
        assertEquals(9, leader.term());
    }

    @Test
    void doesNotCommitEarlierTermEntriesByCountingReplicas() {
        // Figure 3.7: an entry from term 2 is stored on a majority, but that alone must not commit it.
        RaftCore core = core(state(2, null, initialConfiguration(ABC), command(2, 2)));
        elect(core);
        assertEquals(3, core.lastIndex());
        receive(core, "b", new AppendResponse(core.term(), 0, true, 2, 0));
        assertEquals(0, core.commitIndex());
        receive(core, "b", new AppendResponse(core.term(), 0, true, 3, 0));
        assertEquals(3, core.commitIndex());
    }

    @Test
    void leaderCountsOwnEntryOnlyAfterSync() {
        RaftCore core = establishedLeader(state(1, null, initialConfiguration(ABC)));
        step(core, new RaftEvent.Proposal(core.term(), "a", 1, 1, new byte[] {1}));
        receive(core, "b", new AppendResponse(core.term(), 0, true, 3, 0));
        assertEquals(2, core.commitIndex());
        step(core, new RaftEvent.LogPersisted(3));
        assertEquals(3, core.commitIndex());
    }

    @Test
    void rejectsProposalForAnotherTerm() {
        RaftCore core = establishedLeader(state(1, null, initialConfiguration(ABC)));
        RaftStepOutput effects = step(core, new RaftEvent.Proposal(core.term() + 1, "b", 1, 1, new byte[] {1}));
        assertEquals(1, effects.rejectedProposals().size());
        assertTrue(effects.entries().isEmpty());
    }

    @Test
    void ignoresProposalForTermBeforeRestart() {
        RaftCore core = establishedLeader(state(1, null, initialConfiguration(ABC)));
        RaftStepOutput effects = step(core, new RaftEvent.Proposal(1, "b", 1, 1, new byte[] {1}));
        assertTrue(effects.rejectedProposals().isEmpty());
        assertTrue(effects.entries().isEmpty());
    }

    @Test
    void logMismatchReturnsHintWithoutTruncating() {
        RaftCore core = core(state(3, null, initialConfiguration(ABC), command(2, 2), command(3, 2), command(4, 3)));
        assertReply(new AppendResponse(4, 0, false, 9, 4), core, "b", new AppendRequest(4, 0, 9, 4, 9, List.of()));
        assertReply(new AppendResponse(4, 0, false, 4, 3), core, "b", new AppendRequest(4, 0, 4, 4, 9, List.of()));
        assertEquals(4, core.lastIndex());
        assertEquals(0, core.commitIndex());
    }

    @Test
    void resentBatchReplacesOnlyConflictingSuffix() {
        RaftCore core = core(state(2, null, initialConfiguration(ABC), command(2, 2), command(3, 2), command(4, 2)));
        RaftStepOutput effects =
                receive(core, "b", new AppendRequest(5, 0, 1, 1, 0, List.of(command(2, 2), command(3, 4))));
        assertEquals(3, core.lastIndex());
        assertEquals(
                List.of(3L), effects.entries().stream().map(RaftEntry::index).toList());
        assertEquals(new AppendResponse(5, 0, true, 3, 0), onlyMessageTo("b", effects));
    }

    @Test
    void acknowledgesAndCommitsOnlyVerifiedEntries() {
        RaftCore core = core(state(2, null, initialConfiguration(ABC), command(2, 2), command(3, 2)));
        RaftStepOutput effects = receive(core, "b", new AppendRequest(5, 0, 1, 1, 3, List.of()));
        assertEquals(1, core.commitIndex());
        assertEquals(new AppendResponse(5, 0, true, 1, 0), onlyMessageTo("b", effects));
        effects = receive(core, "b", new AppendRequest(5, 0, 1, 1, 3, List.of(command(2, 2))));
        assertEquals(2, core.commitIndex());
        assertEquals(new AppendResponse(5, 0, true, 2, 0), onlyMessageTo("b", effects));
    }

    @Test
    void haltsOnConflictWithCommittedEntry() {
        RaftCore core = core(state(2, null, initialConfiguration(ABC), command(2, 2)));
        receive(core, "b", new AppendRequest(3, 0, 2, 2, 2, List.of()));
        assertEquals(2, core.commitIndex());
        IllegalStateException failure = assertThrows(
                IllegalStateException.class,
                () -> receive(core, "b", new AppendRequest(3, 0, 1, 1, 2, List.of(command(2, 3)))));
        assertTrue(String.valueOf(failure.getMessage()).contains("rejoin the cluster"), failure.getMessage());
    }

    @Test
    void ignoresSnapshotAtOrBelowCommitIndex() {
        RaftCore core = core(state(2, null, initialConfiguration(ABC), command(2, 2)));
        receive(core, "b", new AppendRequest(3, 0, 2, 2, 2, List.of()));
        RaftStepOutput effects =
                receive(core, "b", new SnapshotRequest(3, 0, new SnapshotMeta(2, 2, ABC), 1, 0, 0, new byte[1]));
        assertNull(effects.install());
        assertEquals(new AppendResponse(3, 0, true, 2, 0), onlyMessageTo("b", effects));
    }

    @Test
    void installsChunkedSnapshotWithItsConfiguration() {
        RaftCore core = core(PersistentRaftState.empty());
        SnapshotMeta meta = new SnapshotMeta(9, 3, ABC);
        int crc = checksum(new byte[] {1, 2, 3});
        receive(core, "b", new SnapshotRequest(3, 0, meta, 3, crc, 0, new byte[] {1, 2}));
        RaftStepOutput repeated = receive(core, "b", new SnapshotRequest(3, 0, meta, 3, crc, 0, new byte[] {1, 2}));
        assertEquals(new RaftMessage.SnapshotResponse(3, 0, 9, 2), onlyMessageTo("b", repeated));
        RaftStepOutput last = receive(core, "b", new SnapshotRequest(3, 0, meta, 3, crc, 2, new byte[] {3}));
        RaftStepOutput.SnapshotInstall install = last.install();
        assertEquals(3, install == null ? 0 : install.data().length);
        assertEquals(ABC, core.configuration());
        assertEquals(9, core.commitIndex());
        assertTrue(core.isVoter());
    }

    @Test
    void requestsSnapshotAgainOnChecksumMismatch() {
        RaftCore core = core(PersistentRaftState.empty());
        SnapshotMeta meta = new SnapshotMeta(9, 3, ABC);
        int crc = checksum(new byte[] {1, 2, 3});
        receive(core, "b", new SnapshotRequest(3, 0, meta, 3, crc, 0, new byte[] {1, 2}));
        RaftStepOutput corrupt = receive(core, "b", new SnapshotRequest(3, 0, meta, 3, crc, 2, new byte[] {4}));
        assertNull(corrupt.install());
        assertEquals(new RaftMessage.SnapshotResponse(3, 0, 9, 0), onlyMessageTo("b", corrupt));
        assertEquals(0, core.commitIndex());
        receive(core, "b", new SnapshotRequest(3, 0, meta, 3, crc, 0, new byte[] {1, 2}));
        assertNotNull(receive(core, "b", new SnapshotRequest(3, 0, meta, 3, crc, 2, new byte[] {3}))
                .install());
    }

    @Test
    void learnerNeverCampaigns() {
        RaftCore core = core(PersistentRaftState.empty());
        RaftStepOutput effects = waitTimeouts(core, 10);
        assertTrue(effects.messages().isEmpty());
        assertSame(Role.FOLLOWER, core.role());
        assertEquals(0, core.term());
    }

    @Test
    void usesSnapshotConfigurationForQuorumAfterRestart() {
        // The cluster grew from one to three voters. Restarted alone, the first member must not elect itself.
        RaftCore core =
                core(new PersistentRaftState(3, null, false, new SnapshotMeta(9, 3, ABC), 1, 9, 3, List.of(), 9));
        waitTimeouts(core, 10);
        assertSame(Role.PRE_CANDIDATE, core.role());
    }

    @Test
    void removedVoterDoesNotCountTowardQuorum() {
        VoterConfiguration fourVoters = ABC.with("d");
        RaftCore core = core(state(1, null, initialConfiguration(fourVoters)));
        waitTimeouts(core, 1);
        for (String voter : List.of("b", "c")) {
            receive(core, voter, new VoteResponse(2, true, true));
        }
        for (String voter : List.of("b", "c")) {
            receive(core, voter, new VoteResponse(2, false, true));
        }
        step(core, new RaftEvent.ConnectivityChanged(Set.of("a", "b", "c", "d")), new RaftEvent.LogPersisted(2));
        for (String voter : List.of("b", "d")) {
            receive(core, voter, new AppendResponse(2, 0, true, 2, 0));
        }
        assertEquals(2, core.commitIndex());
        step(core, new RaftEvent.MembershipChange("d", false, "token"));
        step(core, new RaftEvent.LogPersisted(3));
        receive(core, "d", new AppendResponse(2, 0, true, 3, 0));
        assertEquals(2, core.commitIndex(), "a and d are not a quorum of a, b, c");
        RaftStepOutput effects = receive(core, "b", new AppendResponse(2, 0, true, 3, 0));
        assertEquals(3, core.commitIndex());
        assertEquals(List.of(new RaftStepOutput.QueryResult("token", null, 3)), effects.queryResults());
    }

    @Test
    void rejectsMembershipChangeUntilNoopAndPreviousChangeCommit() {
        RaftCore core = core(state(1, null, initialConfiguration(ABC)));
        elect(core);
        assertSame(RejectReason.BUSY, rejectReason(step(core, new RaftEvent.MembershipChange("c", false, "early"))));
        receive(core, "b", new AppendResponse(2, 0, true, 2, 0));
        RaftStepOutput accepted = step(core, new RaftEvent.MembershipChange("c", false, "first"));
        assertTrue(accepted.queryResults().isEmpty());
        assertEquals(Set.of("a", "b"), core.configuration().voters());
        assertSame(RejectReason.BUSY, rejectReason(step(core, new RaftEvent.MembershipChange("d", true, "second"))));
    }

    private static @Nullable RejectReason rejectReason(RaftStepOutput effects) {
        assertEquals(1, effects.queryResults().size());
        return effects.queryResults().get(0).rejectReason();
    }

    @Test
    void truncationRevertsConfiguration() {
        RaftCore core = core(state(2, null, initialConfiguration(ABC), RaftEntry.configuration(2, 2, ABC.with("d"))));
        assertTrue(core.configuration().contains("d"));
        receive(core, "b", new AppendRequest(3, 0, 1, 1, 0, List.of(RaftEntry.noop(2, 3))));
        assertFalse(core.configuration().contains("d"));
    }

    @Test
    void rejectsRemovalOfLeaderOrLastVoter() {
        RaftCore core = establishedLeader(state(1, null, initialConfiguration(ABC)));
        RaftStepOutput effects = step(core, new RaftEvent.MembershipChange("a", false, "self"));
        assertSame(RejectReason.IS_LEADER, rejectReason(effects));
        RaftCore soleVoter = core(state(1, null, initialConfiguration(VoterConfiguration.of(List.of("a")))));
        step(soleVoter);
        step(soleVoter, new RaftEvent.LogPersisted(2));
        assertSame(Role.LEADER, soleVoter.role());
        effects = step(soleVoter, new RaftEvent.MembershipChange("a", false, "last"));
        assertSame(RejectReason.LAST_VOTER, rejectReason(effects));
    }

    /**
     * Tests that a reply to a request from an old term does not confirm leadership. The request's sender may have been
     * reelected since.
     */
    @Test
    void responseToStaleTermConfirmsNoRound() {
        RaftCore core = core(state(5, null, initialConfiguration(ABC)));
        AppendResponse rejection = new AppendResponse(5, 0, false, 0, 0);
        assertReply(rejection, core, "b", new AppendRequest(4, 9, 1, 1, 1, List.of()));
        byte[] chunk = {1};
        SnapshotMeta meta = new SnapshotMeta(3, 4, ABC);
        assertReply(rejection, core, "b", new SnapshotRequest(4, 9, meta, 1, checksum(chunk), 0, chunk));
    }

    @Test
    void readWaitsForCommitInTermAndQuorumConfirmation() {
        RaftCore core = core(state(1, null, initialConfiguration(ABC)));
        elect(core);
        RaftStepOutput queued = step(core, new RaftEvent.ReadIndexRequest("a", "read"));
        assertTrue(queued.queryResults().isEmpty());
        RaftStepOutput effects = receive(core, "b", new AppendResponse(2, 0, true, 2, 0));
        assertTrue(effects.queryResults().isEmpty(), "a response sent before the read round must not confirm the read");
        AppendRequest heartbeat = (AppendRequest) messagesTo("c", effects).get(0);
        effects = receive(core, "c", new AppendResponse(2, heartbeat.round(), false, 1, 0));
        assertEquals(List.of(new RaftStepOutput.QueryResult("read", null, 2)), effects.queryResults());
    }

    @Test
    void leadershipTransferCatchesUpTargetAndRejectsProposals() {
        RaftCore core = establishedLeader(state(1, null, initialConfiguration(ABC)));
        step(core, new RaftEvent.Proposal(2, "a", 1, 1, new byte[] {1}));
        step(core, new RaftEvent.LogPersisted(3));
        RaftStepOutput effects = step(core, new RaftEvent.TransferLeadership("b"));
        assertTrue(messagesTo("b", effects).stream().noneMatch(TimeoutNow.class::isInstance));
        effects = step(core, new RaftEvent.Proposal(2, "a", 1, 2, new byte[] {1}));
        assertEquals(1, effects.rejectedProposals().size());
        effects = receive(core, "b", new AppendResponse(2, 0, true, 3, 0));
        assertTrue(messagesTo("b", effects).contains(new TimeoutNow(2)));
        RaftCore target = core(state(2, null, initialConfiguration(ABC)));
        effects = receive(target, "b", new TimeoutNow(2));
        assertEquals(new VoteRequest(3, false, true, 1, 1), onlyMessageTo("c", effects));
    }

    @Test
    void sendsSnapshotToFollowerBehindCompactedLog() {
        SnapshotMeta meta = new SnapshotMeta(9, 1, ABC);
        RaftCore core = core(new PersistentRaftState(1, null, false, meta, 5, 9, 1, List.of(), 9));
        elect(core);
        RaftStepOutput effects = receive(core, "c", new AppendResponse(2, 0, false, 9, 3));
        assertEquals(1, effects.chunks().size());
        assertEquals(0, effects.chunks().get(0).offset());
        assertTrue(core.isSendingSnapshot());
        effects = receive(core, "c", new RaftMessage.SnapshotResponse(2, 0, 9, 4));
        assertEquals(4, effects.chunks().get(0).offset());
        effects = receive(core, "c", new AppendResponse(2, 0, true, 9, 0));
        assertFalse(core.isSendingSnapshot());
        AppendRequest next = (AppendRequest) onlyMessageTo("c", effects);
        assertEquals(9, next.previousIndex());
        assertEquals(1, next.previousTerm());
        assertEquals(1, next.entries().size());
    }

    @Test
    void wipedMemberReceivesFullLogAndDoesNotVote() {
        RaftCore core = establishedLeader(state(1, null, initialConfiguration(ABC)));
        RaftStepOutput effects = receive(core, "b", new AppendResponse(2, 0, false, 2, 0));
        AppendRequest probe = (AppendRequest) messagesTo("b", effects).get(0);
        assertEquals(0, probe.previousIndex());
        assertEquals(2, probe.entries().size());
        RaftCore empty = core(PersistentRaftState.empty());
        assertReply(new VoteResponse(5, false, false), empty, "b", new VoteRequest(5, false, false, 9, 4));
    }

    @Test
    void commitFreesUncommittedBytesQuota() {
        RaftSettings smallLimit = new RaftSettings(300, 0, 60, 4096, 512 << 10, 32, 1_000, 1 << 30);
        RaftCore core = new RaftCore("a", smallLimit, bound -> 0, state(1, null, initialConfiguration(ABC)));
        elect(core);
        for (int request = 1; request <= 5; request++) {
            RaftEvent.Proposal proposal = new RaftEvent.Proposal(2, "a", 1, request, new byte[600]);
            assertTrue(step(core, proposal).rejectedProposals().isEmpty(), "command " + request);
            RaftStepOutput.RejectedProposal rejected =
                    step(core, proposal).rejectedProposals().get(0);
            assertSame(RejectReason.BUSY, rejected.reason());
            step(core, new RaftEvent.LogPersisted(core.lastIndex()));
            receive(core, "b", new AppendResponse(2, 0, true, core.lastIndex(), 0));
            assertEquals(core.lastIndex(), core.commitIndex());
        }
    }

    @Test
    void removedLeaderStepsDownOnlyAfterRemovalCommits() {
        RaftCore core =
                core(state(2, null, initialConfiguration(ABC), RaftEntry.configuration(2, 2, ABC.without("a"))));
        waitTimeouts(core, 2);
        for (boolean pre : new boolean[] {true, false}) {
            receive(core, "b", new VoteResponse(3, pre, true));
            receive(core, "c", new VoteResponse(3, pre, true));
        }
        step(core, new RaftEvent.LogPersisted(3));
        receive(core, "b", new AppendResponse(3, 0, true, 3, 0));
        assertSame(Role.LEADER, core.role(), "b alone is not a quorum of b, c");
        receive(core, "c", new AppendResponse(3, 0, true, 3, 0));
        assertEquals(3, core.commitIndex());
        assertSame(Role.FOLLOWER, core.role());
    }

    @Test
    void removedVoterCampaignsUntilRemovalCommits() {
        VoterConfiguration twoVoters = VoterConfiguration.of(List.of("a", "b"));
        RaftCore core = core(
                state(2, null, initialConfiguration(twoVoters), RaftEntry.configuration(2, 2, twoVoters.without("a"))));
        assertTrue(onlyMessageTo("b", waitTimeouts(core, 2)) instanceof VoteRequest);
        receive(core, "b", new AppendRequest(3, 0, 2, 2, 2, List.of()));
        now += 4 * SETTINGS.electionMillis();
        assertTrue(step(core).messages().isEmpty());
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
