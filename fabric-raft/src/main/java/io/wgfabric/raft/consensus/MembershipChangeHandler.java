package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds and removes voters, one at a time (dissertation section 4.1). A change takes effect as soon as it is in the log.
 * The next change must wait until that one is committed and the leader has committed an entry in its own term (the 2015
 * correction to section 4.1).
 */
final class MembershipChangeHandler {
    private record PendingChange(Object token, long index) {}

    private final RaftCore core;
    private final List<PendingChange> pending = new ArrayList<>();
    private long windowStart;
    private long windowIndex;
    private long catchUpIndex;

    MembershipChangeHandler(RaftCore core) {
        this.core = core;
    }

    void start(long firstIndex) {
        windowStart = core.now;
        windowIndex = firstIndex;
        catchUpIndex = firstIndex;
    }

    void stop() {
        pending.forEach(change -> core.completeQuery(change.token(), RejectReason.NOT_LEADER, 0));
        pending.clear();
    }

    void tick() {
        if (core.now - windowStart >= core.elections.timeout()) {
            windowStart = core.now;
            catchUpIndex = windowIndex;
            windowIndex = core.log.lastIndex();
        }
    }

    /**
     * Returns whether a learner has caught up with the leader. It must have all entries that the leader had one
     * election timeout ago (section 4.2.1).
     */
    private boolean isCaughtUp(String member) {
        FollowerProgress peer = core.leaderRole.replicator.peer(member);
        return peer != null
                && peer.state == FollowerProgress.State.REPLICATE
                && peer.matchIndex >= catchUpIndex
                && (peer.idle || core.now - peer.lastContact <= core.elections.timeout());
    }

    void handleChange(RaftEvent.MembershipChange change) {
        if (core.role != Role.LEADER) {
            core.completeQuery(change.token(), RejectReason.NOT_LEADER, 0);
            return;
        }
        VoterConfiguration configuration = core.configuration();
        if (configuration.contains(change.member()) == change.add()) {
            pending.add(new PendingChange(change.token(), core.configurationIndex()));
            return;
        }
        RejectReason reason = checkChange(change, configuration);
        if (reason != null) {
            core.completeQuery(change.token(), reason, 0);
            return;
        }
        VoterConfiguration updated =
                change.add() ? configuration.with(change.member()) : configuration.without(change.member());
        RaftEntry entry = RaftEntry.configuration(core.log.lastIndex() + 1, core.term, updated);
        core.append(entry);
        core.leaderRole.replicator.syncPeers();
        pending.add(new PendingChange(change.token(), entry.index()));
    }

    private @Nullable RejectReason checkChange(RaftEvent.MembershipChange change, VoterConfiguration configuration) {
        if (!core.leaderRole.hasCommittedInTerm()
                || core.configurationIndex() > core.commitIndex
                || core.leaderRole.transfer.isInProgress()) {
            return RejectReason.BUSY;
        }
        if (change.add()) {
            boolean full = configuration.voters().size() >= VoterConfiguration.MAX_VOTERS;
            return full || !isCaughtUp(change.member()) ? RejectReason.NOT_READY : null;
        }
        if (configuration.voters().size() == 1) {
            return RejectReason.LAST_VOTER;
        }
        return change.member().equals(core.self) ? RejectReason.IS_LEADER : null;
    }

    void completeCommitted() {
        if (!core.leaderRole.hasCommittedInTerm()) {
            return;
        }
        pending.removeIf(change -> {
            if (change.index() > core.commitIndex) {
                return false;
            }
            core.completeQuery(change.token(), null, change.index());
            return true;
        });
    }
}
