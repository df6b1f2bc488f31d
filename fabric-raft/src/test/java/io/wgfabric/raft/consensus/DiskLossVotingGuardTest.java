package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftMessage.AppendRequest;
import io.wgfabric.raft.consensus.RaftMessage.AppendResponse;
import io.wgfabric.raft.consensus.RaftMessage.ReadmitRequest;
import io.wgfabric.raft.consensus.RaftMessage.VoteRequest;
import io.wgfabric.raft.consensus.RaftMessage.VoteResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a voter that restarts under its old ID with an empty disk; see {@link DiskLossVotingGuard}. */
class DiskLossVotingGuardTest {
    private static final RaftSettings SETTINGS = RaftSettings.defaults().withFixedTiming(300, 60);
    private static final VoterConfiguration ABC = VoterConfiguration.of(List.of("a", "b", "c"));
    private static final RaftEntry INITIAL_CONFIGURATION = RaftEntry.configuration(1, 1, ABC);
    private static final RaftEntry NOOP = RaftEntry.noop(2, 2);
    private static final RaftEntry COMMAND = new RaftEntry(3, 2, RaftEntry.Kind.COMMAND, 1, 1, new byte[] {1});

    private final RaftCore core = new RaftCore("a", SETTINGS, bound -> 6, PersistentRaftState.empty());
    private long now;

    private RaftStepOutput receive(String from, RaftMessage message) {
        return core.step(now, List.of(new RaftEvent.MessageReceived(from, message)));
    }

    private static List<RaftMessage> messagesTo(String member, RaftStepOutput effects) {
        return effects.messages().stream()
                .filter(send -> send.to().equals(member))
                .map(RaftStepOutput.OutboundMessage::message)
                .toList();
    }

    /**
     * Replicates the leader's log to the member under test. The leader is "b", in term 2. Entry 3 is not committed yet.
     */
    private RaftStepOutput catchUp() {
        return receive("b", new AppendRequest(2, 5, 0, 0, 2, List.of(INITIAL_CONFIGURATION, NOOP, COMMAND)));
    }

    @Test
    void acknowledgesOnlyCommittedEntriesAndRequestsReadmission() {
        RaftStepOutput effects = catchUp();
        assertEquals(List.of(new ReadmitRequest(2, 7), new AppendResponse(2, 0, true, 2, 0)), messagesTo("b", effects));
        assertEquals(new RaftStepOutput.HardState(2, null, true), effects.hardState());
    }

    @Test
    void neitherVotesNorCampaignsUntilTokenEntryIsCommittedAndPersisted() {
        catchUp();
        core.step(now, List.of(new RaftEvent.LogPersisted(3)));
        now += 10 * SETTINGS.electionMillis();
        assertTrue(core.step(now, List.of()).messages().isEmpty());
        // c's log is as up to date as this member's, but may lack entries that the previous incarnation helped commit.
        RaftStepOutput vote = receive("c", new VoteRequest(3, false, false, 3, 2));
        assertEquals(List.of(new VoteResponse(3, false, false)), messagesTo("c", vote));
        RaftEntry tokenEntry = new RaftEntry(4, 4, RaftEntry.Kind.NOOP, 7, 0, new byte[0]);
        RaftStepOutput effects = receive("b", new AppendRequest(4, 0, 3, 2, 4, List.of(tokenEntry)));
        assertNull(hardStateAfterProbation(effects), "probation must not end before the token entry is persisted");
        effects = core.step(now, List.of(new RaftEvent.LogPersisted(4)));
        assertEquals(new RaftStepOutput.HardState(4, null, false), effects.hardState());
        now += 10 * SETTINGS.electionMillis();
        core.step(now, List.of());
        assertSame(Role.PRE_CANDIDATE, core.role());
    }

    /**
     * Tests that a member with a wiped disk does not report a forwarded command as rejected. It may have been the
     * leader in the proposal's term and appended the command.
     */
    @Test
    void doesNotRejectProposalForTermItMayHaveLed() {
        catchUp();
        RaftEvent.Proposal proposal = new RaftEvent.Proposal(2, "c", 1, 1, new byte[] {1});
        assertTrue(core.step(now, List.of(proposal)).rejectedProposals().isEmpty());
        RaftEntry tokenEntry = new RaftEntry(4, 2, RaftEntry.Kind.NOOP, 7, 0, new byte[0]);
        receive("b", new AppendRequest(2, 0, 3, 2, 4, List.of(tokenEntry)));
        core.step(now, List.of(new RaftEvent.LogPersisted(4)));
        assertFalse(core.probation.isActive());
        assertTrue(core.step(now, List.of(proposal)).rejectedProposals().isEmpty());
    }

    @Test
    void leaderStepsDownIfQuorumDependsOnVoterOnProbation() {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(5, RaftSettings.defaults(), 1, 7);
        cluster.run(2_000);
        String leader = cluster.leader();
        List<String> others = new ArrayList<>(cluster.members());
        others.remove(leader);
        String wiped = others.remove(0);
        cluster.startEmpty(wiped);
        for (String other : others) {
            cluster.cutBothWays(wiped, other);
            if (!other.equals(others.get(0))) {
                cluster.cutBothWays(leader, other);
            }
        }
        cluster.run(5_000);
        cluster.getAndResetLongestOutage();
        cluster.run(1_000);
        assertTrue(cluster.getAndResetLongestOutage() < 500, "the three connected voters must keep committing");
    }

    private static RaftStepOutput.@Nullable HardState hardStateAfterProbation(RaftStepOutput effects) {
        RaftStepOutput.HardState state = effects.hardState();
        return state == null || state.probation() ? null : state;
    }

    @Test
    void tokenOfAnotherIncarnationDoesNotEndProbation() {
        catchUp();
        RaftEntry other = new RaftEntry(4, 2, RaftEntry.Kind.NOOP, 8, 0, new byte[0]);
        receive("b", new AppendRequest(2, 0, 3, 2, 4, List.of(other)));
        assertNull(hardStateAfterProbation(core.step(now, List.of(new RaftEvent.LogPersisted(4)))));
    }

    @Test
    void newMemberLeavesProbationBeforePromotion() {
        RaftEntry initialConfiguration = RaftEntry.configuration(1, 1, VoterConfiguration.of(List.of("b")));
        RaftStepOutput effects = receive("b", new AppendRequest(2, 5, 0, 0, 2, List.of(initialConfiguration, NOOP)));
        assertEquals(new RaftStepOutput.HardState(2, null, false), effects.hardState());
        RaftEntry added = RaftEntry.configuration(3, 2, VoterConfiguration.of(List.of("a", "b")));
        effects = receive("b", new AppendRequest(2, 6, 2, 2, 2, List.of(added)));
        AppendResponse acknowledgment = new AppendResponse(2, 6, true, 3, 0);
        assertEquals(List.of(acknowledgment), messagesTo("b", effects), "b needs this to commit the entry");
    }

    @Test
    void readmittedVoterCountsTowardQuorum() {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(3, RaftSettings.defaults(), 1, 5);
        cluster.run(2_000);
        String leader = cluster.leader();
        String wiped = leader.equals("a") ? "b" : "a";
        cluster.startEmpty(wiped);
        cluster.run(1_000);
        assertFalse(cluster.core(wiped).probation.isActive());
        cluster.getAndResetLongestOutage();
        cluster.kill(leader);
        cluster.run(2_000);
        assertTrue(cluster.getAndResetLongestOutage() < 1_000, "the readmitted voter must help elect a new leader");
    }

    @Test
    void nothingCommitsUntilOtherVotersFormQuorum() {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(3, RaftSettings.defaults(), 1, 6);
        cluster.run(2_000);
        String leader = cluster.leader();
        String wiped = leader.equals("a") ? "b" : "a";
        String paused = leader.equals("c") ? "b" : "c";
        cluster.pause(paused, 5_000);
        cluster.startEmpty(wiped);
        cluster.run(1_000);
        cluster.getAndResetLongestOutage();
        cluster.run(3_000);
        assertEquals(3_000, cluster.getAndResetLongestOutage());
        assertTrue(cluster.core(wiped).probation.isActive());
        cluster.run(3_000);
        assertFalse(cluster.core(wiped).probation.isActive());
        cluster.getAndResetLongestOutage();
        cluster.run(1_000);
        assertTrue(cluster.getAndResetLongestOutage() < 500);
    }
}
