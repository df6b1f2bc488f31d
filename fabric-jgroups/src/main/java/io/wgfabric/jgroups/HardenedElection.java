package io.wgfabric.jgroups;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.RaftHeader;
import org.jspecify.annotations.Nullable;

/**
 * ELECTION2 with checks on the votes and an election timeout.
 *
 * <p>In jgroups-raft, one member starts a term, collects each voter's last log position and appoints the voter with
 * the most recent log. That is safe if the votes belong to that term, come from a majority, and were not cast in the
 * middle of an append. The monitor of this object is the lock for all Raft state.
 */
final class HardenedElection extends ELECTION2 {
    /** The magic ID of a vote response, whose class jgroups-raft does not export. */
    private static final short VOTE_RESPONSE = VOTE_REQ + 1;

    private static final int NO_LEADER_TICKS = 3;
    private static final int SILENT_LEADER_TICKS = 20;
    /** Longer than a voting round. Members time out this far apart, so that their rounds do not collide. */
    private static final int ROUND_TICKS = 8;

    private final DurableLog storage;
    /** Counts ticks rather than time, so that a member that was paused does not blame the leader. */
    private int silentTicks;

    HardenedElection(DurableLog storage) {
        this.storage = storage;
        id = ELECTION_ID;
    }

    synchronized void onLeaderContact() {
        silentTicks = 0;
    }

    /**
     * Starts an election if a majority is present but no leader is. jgroups-raft starts elections only on view changes,
     * and only if every member of the view answers its pre-vote.
     */
    synchronized void tick() {
        View current = view;
        if (current == null || raft.isLeader() || !isMajorityAvailable() || isVotingThreadRunning()) {
            silentTicks = 0;
            return;
        }
        int timeout = current.containsMember(raft.leader()) ? SILENT_LEADER_TICKS : NO_LEADER_TICKS;
        if (++silentTicks > timeout + ROUND_TICKS * current.getMembers().indexOf(local_addr)) {
            startVotingThread();
        }
    }

    /** Runs one round and leaves retries to {@link #tick}. Two members that retry at once can starve each other. */
    @Override
    protected void runVotingProcess() {
        try {
            super.runVotingProcess();
        } finally {
            if (isVotingThreadRunning()) {
                // The superclass ends the voting thread when it finds it interrupted.
                Thread.currentThread().interrupt();
                super.runVotingProcess();
            }
        }
    }

    @Override
    protected synchronized void handleMessage(Message message, RaftHeader header) {
        if (header.getMagicId() == VOTE_RESPONSE && header.currTerm() != raft.currentTerm()) {
            return;
        }
        if (header.getMagicId() == VOTE_REQ && header.currTerm() >= raft.currentTerm()) {
            silentTicks = -ROUND_TICKS;
        }
        super.handleMessage(message, header);
    }

    /** A member that is still filling an empty disk reports an empty log: it may have acknowledged more than it has. */
    @Override
    protected void sendVoteResponse(Address collector, long term, long lastLogTerm, long lastLogIndex) {
        boolean blank = storage.isRecovering();
        super.sendVoteResponse(collector, term, blank ? 0 : lastLogTerm, blank ? 0 : lastLogIndex);
    }

    /**
     * Appoints a leader only if the votes prove that it has every committed entry. The superclass skips voters that
     * have left the view, so they do not count. An empty log proves nothing, because the voter may have lost its disk;
     * such votes count only if all members voted, or if all that are present are empty, as in a new cluster.
     */
    @Override
    protected synchronized @Nullable Address determineLeader() {
        Map<Address, ? extends RaftHeader> results = getVotes().getResults();
        List<? extends RaftHeader> votes = view.getMembers().stream()
                .<RaftHeader>map(results::get)
                .filter(Objects::nonNull)
                .toList();
        long withLog =
                votes.stream().filter(vote -> Headers.lastLogTerm(vote) > 0).count();
        boolean newCluster = withLog == 0 && votes.size() == view.size() && votes.size() >= raft.majority();
        boolean proven =
                withLog >= raft.majority() || votes.size() == raft.members().size() || newCluster;
        return proven ? super.determineLeader() : null;
    }
}
