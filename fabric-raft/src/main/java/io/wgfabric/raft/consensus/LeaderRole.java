package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.util.Arrays;
import java.util.SortedSet;

/** Implements the Raft leader: the initial no-op entry, proposals, the commit rule and CheckQuorum. */
final class LeaderRole {
    final LogReplicator replicator;
    final ReadIndexHandler reads;
    final MembershipChangeHandler membership;
    final LeadershipTransfer transfer;

    private final RaftCore core;
    /** The index of the first entry in this leader's term. Committing it commits all earlier entries. */
    private long noopIndex;

    private long uncommittedBytes;

    LeaderRole(RaftCore core) {
        this.core = core;
        this.replicator = new LogReplicator(core);
        this.reads = new ReadIndexHandler(core);
        this.membership = new MembershipChangeHandler(core);
        this.transfer = new LeadershipTransfer(core);
    }

    void start() {
        reads.nextRound(); // round 0 never confirms leadership
        replicator.start();
        uncommittedBytes = 0;
        noopIndex = core.log.lastIndex() + 1;
        // Section 3.6.2: a leader can commit entries from earlier terms only by committing one from its own term.
        core.append(RaftEntry.noop(noopIndex, core.term));
        membership.start(noopIndex);
    }

    void stop() {
        replicator.stop();
        reads.stop();
        membership.stop();
        transfer.stop();
    }

    boolean hasCommittedInTerm() {
        return core.role == Role.LEADER && core.commitIndex >= noopIndex;
    }

    void propose(RaftEvent.Proposal proposal) {
        if (core.role != Role.LEADER || proposal.term() != core.term) {
            core.rejectProposal(proposal, RejectReason.NOT_LEADER);
            return;
        }
        long index = core.log.lastIndex() + 1;
        RaftEntry entry = new RaftEntry(
                index, core.term, RaftEntry.Kind.COMMAND, proposal.origin(), proposal.requestId(), proposal.data());
        if (transfer.isInProgress() || uncommittedBytes + entry.sizeBytes() > core.settings.maxUncommittedBytes()) {
            core.rejectProposal(proposal, RejectReason.BUSY);
            return;
        }
        uncommittedBytes += entry.sizeBytes();
        core.append(entry);
        replicator.notifyOnCommit(proposal.from(), entry.index());
    }

    /**
     * Handles a member's request to vote again after losing its disk. Appends a no-op entry that carries the request's
     * {@code token}; see {@link DiskLossVotingGuard}.
     */
    void handleReadmit(String member, long token) {
        FollowerProgress peer =
                core.role == Role.LEADER && core.configuration().contains(member) ? replicator.peer(member) : null;
        if (peer != null && peer.readmitIndex <= core.commitIndex) {
            peer.readmitIndex = core.log.lastIndex() + 1;
            core.append(new RaftEntry(peer.readmitIndex, core.term, RaftEntry.Kind.NOOP, token, 0, new byte[0]));
        }
    }

    void tick() {
        replicator.tick();
        membership.tick();
        transfer.tick();
        checkQuorum();
    }

    /**
     * Steps down if the leader has lost contact with a quorum. Clients then retry elsewhere (section 6.2). The former
     * leader campaigns immediately, which signals the members it can still reach that its lease has ended, so that they
     * can elect a better connected leader.
     */
    private void checkQuorum() {
        SortedSet<String> active = replicator.confirmedWithin(2 * core.elections.timeout());
        active.add(core.self);
        if (!core.configuration().hasQuorum(active)) {
            core.becomeFollower(core.term, null);
            core.elections.expireTimer();
        }
    }

    void endStep() {
        advanceCommit();
        reads.beginRound();
        replicator.sendAll();
        reads.completeConfirmed();
        membership.completeCommitted();
        // The reads just resolved may have left followers waiting for the commit index.
        replicator.sendAll();
        transfer.sendTimeoutNowIfReady();
        if (!core.isVoter() && hasCommittedInTerm() && core.configurationIndex() <= core.commitIndex) {
            core.becomeFollower(core.term, null); // section 4.2.2: step down once the removal is committed
        }
    }

    /**
     * Commits the entries that a quorum of voters has persisted. The last of them must be from the current term
     * (dissertation section 3.6.2).
     */
    private void advanceCommit() {
        VoterConfiguration configuration = core.configuration();
        if (configuration.isEmpty()) {
            return;
        }
        long[] matchIndexes = new long[configuration.voters().size()];
        int i = 0;
        for (String voter : configuration.voters()) {
            matchIndexes[i++] = voter.equals(core.self) ? core.persistedIndex : replicator.matchIndex(voter);
        }
        Arrays.sort(matchIndexes);
        long quorumIndex = matchIndexes[matchIndexes.length - configuration.quorumSize()];
        if (quorumIndex > core.commitIndex && core.log.term(quorumIndex) == core.term) {
            for (long index = core.commitIndex + 1; index <= quorumIndex; index++) {
                RaftEntry entry = core.log.get(index);
                if (entry.kind() == RaftEntry.Kind.COMMAND && entry.term() == core.term) {
                    uncommittedBytes -= entry.sizeBytes();
                }
            }
            core.commitIndex = quorumIndex;
        }
    }
}
