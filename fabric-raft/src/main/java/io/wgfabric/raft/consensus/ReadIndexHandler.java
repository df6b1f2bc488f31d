package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;

/**
 * Serves linearizable reads with Raft's ReadIndex protocol. A read gets the commit index of a leader that has committed
 * an entry in its term and whose leadership a quorum confirmed after the read arrived. All reads in a step share one
 * heartbeat round. See section 6.4 of the Raft dissertation.
 */
final class ReadIndexHandler {
    private record PendingRead(RaftEvent.ReadIndexRequest read, long round, long index) {}

    private final RaftCore core;
    private final List<RaftEvent.ReadIndexRequest> queued = new ArrayList<>();
    private final List<PendingRead> pending = new ArrayList<>();
    private long round;

    ReadIndexHandler(RaftCore core) {
        this.core = core;
    }

    /** Returns the sequence number of the current heartbeat round. Followers echo it to confirm the leader. */
    long round() {
        return round;
    }

    /** Starts a new round of Raft heartbeats. Returns its sequence number. The round serves no read request. */
    long nextRound() {
        return ++round;
    }

    void handleRead(RaftEvent.ReadIndexRequest read) {
        if (core.role == Role.LEADER) {
            queued.add(read);
        } else {
            core.completeQuery(read.token(), RejectReason.NOT_LEADER, 0);
        }
    }

    void beginRound() {
        if (queued.isEmpty() || !core.leaderRole.hasCommittedInTerm()) {
            return;
        }
        round++;
        for (RaftEvent.ReadIndexRequest read : queued) {
            pending.add(new PendingRead(read, round, core.commitIndex));
        }
        queued.clear();
        core.leaderRole.replicator.heartbeatAll();
    }

    void completeConfirmed() {
        Iterator<PendingRead> iterator = pending.iterator();
        while (iterator.hasNext()) {
            PendingRead pendingRead = iterator.next();
            SortedSet<String> confirmed = core.leaderRole.replicator.confirmedRound(pendingRead.round());
            confirmed.add(core.self);
            if (!core.configuration().hasQuorum(confirmed)) {
                return; // later rounds cannot be confirmed yet either
            }
            core.leaderRole.replicator.notifyOnCommit(pendingRead.read().from(), pendingRead.index());
            core.completeQuery(pendingRead.read().token(), null, pendingRead.index());
            iterator.remove();
        }
    }

    void stop() {
        queued.forEach(read -> core.completeQuery(read.token(), RejectReason.NOT_LEADER, 0));
        pending.forEach(pendingRead -> core.completeQuery(pendingRead.read().token(), RejectReason.NOT_LEADER, 0));
        queued.clear();
        pending.clear();
    }
}
