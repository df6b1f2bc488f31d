package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftMessage.ReadmitRequest;

/**
 * Keeps a member that started with an empty disk out of quorums until it can safely vote. The member may be new, or it
 * may be a voter that lost its disk, along with acknowledged entries and votes that others still rely on. During
 * probation it does not vote, campaign or confirm read rounds, and it acknowledges only committed entries, so it cannot
 * help commit an entry or elect a leader. The flag is persisted with the term and vote, so it survives restarts.
 *
 * <p><b>A new member</b> has lost nothing. It knows that it is new once it has everything that the leader had committed
 * at first contact, including an entry of the leader's term, and is not a voter at that point in the log.
 *
 * <p><b>A voter</b> requests an entry E that carries a token unique to this incarnation, and leaves probation once E is
 * committed and on its disk. Let T be the term of E, and M the quorum that stores E without this member:
 *
 * <ul>
 *   <li>Everything that the previous incarnation helped commit precedes E. If a leader of a later term had committed
 *       anything, its quorum would intersect M, and that member would have rejected E. Everything committed up to term
 *       T is in the log of the leader of T (Leader Completeness).
 *   <li>No vote of the previous incarnation can still elect a leader. The candidate requested it before E was created,
 *       so it lacks E. It also needs a member of M, which either rejects it for its log or voted for it and would then
 *       have rejected E. So this incarnation can safely vote for another candidate in the same term.
 * </ul>
 *
 * <p>M exists only if the other voters form a quorum. Otherwise, as with two voters, the member must be removed and
 * added again.
 */
final class DiskLossVotingGuard {
    private final RaftCore core;
    private final long token;
    private boolean active;
    /** The Raft term in which this member first heard from a leader. */
    private long leaderTerm;

    private long initialLeaderCommit;
    private long readmitSentAt = Long.MIN_VALUE / 2;
    private long tokenIndex;

    DiskLossVotingGuard(RaftCore core, boolean active, long token) {
        this.core = core;
        this.active = active;
        this.token = token;
    }

    boolean isActive() {
        return active;
    }

    long roundToConfirm(long round) {
        return active ? RaftCore.NO_ROUND : round;
    }

    /**
     * Returns the log index to acknowledge to the leader. That is normally the match index, but it is the commit index
     * while this member may not vote.
     */
    long indexToAcknowledge(long matchIndex) {
        return active ? core.commitIndex : matchIndex;
    }

    /** Records the leader's commit index. Only the value from the first request of each term is kept. */
    void onLeaderCommit(long leaderCommit) {
        if (core.term != leaderTerm) {
            leaderTerm = core.term;
            initialLeaderCommit = leaderCommit;
        }
    }

    void onAppend(RaftEntry entry) {
        if (active && entry.kind() == RaftEntry.Kind.NOOP && entry.origin() == token) {
            tokenIndex = entry.index();
        }
    }

    /**
     * Tries to re-enable voting after a start with an empty disk. A new member may vote at once. An existing voter must
     * ask the leader. Called after each append.
     */
    void advance(String leader) {
        boolean configurationKnown = core.commitIndex >= initialLeaderCommit
                && core.log.hasTerm(core.commitIndex)
                && core.log.term(core.commitIndex) == core.term;
        if (!active || !configurationKnown) {
            return;
        }
        if (!core.configurations.floorEntry(core.commitIndex).getValue().contains(core.self)) {
            active = false;
        } else if (core.now - readmitSentAt >= core.elections.timeout()) {
            readmitSentAt = core.now;
            core.send(leader, new ReadmitRequest(core.term, token));
        }
    }

    void endStep() {
        if (active && tokenIndex > 0 && tokenIndex <= Math.min(core.commitIndex, core.persistedIndex)) {
            active = !(core.log.hasTerm(tokenIndex)
                    && tokenIndex > core.log.baseIndex()
                    && core.log.get(tokenIndex).origin() == token);
            tokenIndex = 0;
        }
    }
}
