package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.storage.DurableLog;
import org.jgroups.Address;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.Follower;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * A follower that commits and acknowledges only entries that it has compared with the sender's log (Raft paper, figure
 * 2). It passes on to jgroups-raft only the part of a request that is new, which is the case that it handles correctly.
 */
final class VerifyingFollower extends Follower {
    private final DurableLog storage;

    // How far the log is known to match that of the leader of one term.
    private long matchTerm;
    private long matchIndex;

    VerifyingFollower(HardenedRaft raft, DurableLog storage) {
        super(raft);
        this.storage = storage;
    }

    /**
     * A rejection carries the index from which the leader should continue. That is at least the commit index, because
     * the log of any current leader matches up to there.
     *
     * @param leader the sender, or null for committed entries that were fetched from any member
     */
    @Override
    public AppendResult handleAppendEntriesRequest(
            @Nullable LogEntries entries,
            @Nullable Address leader,
            long previousIndex,
            long previousTerm,
            long entryTerm,
            long leaderCommit) {
        raft.leader(leader);
        matchIndex = matchTerm == raft.currentTerm() ? Math.min(matchIndex, raft.lastAppended()) : 0;
        matchTerm = raft.currentTerm();
        LogEntry[] received = entries == null ? new LogEntry[0] : entries.toArray();
        int known = 0;
        while (known < received.length && storage.termAt(previousIndex + known + 1) == received[known].term()) {
            known++;
        }
        long lastKnown = previousIndex + known;
        boolean replacesCommitted = known < received.length && lastKnown < raft.commitIndex();
        if (storage.termAt(previousIndex) != previousTerm || replacesCommitted) {
            return new AppendResult(AppendResult.Result.FAIL_ENTRY_NOT_FOUND, Math.max(matchIndex, raft.commitIndex()));
        }
        var fresh = new LogEntries();
        for (int i = known; i < received.length; i++) {
            fresh.add(received[i]);
        }
        long verified = previousIndex + received.length;
        matchIndex = Math.max(matchIndex, verified);
        super.handleAppendEntriesRequest(
                fresh,
                leader,
                lastKnown,
                storage.termAt(lastKnown),
                known < received.length ? received[known].term() : 0,
                Math.min(leaderCommit, verified));
        return new AppendResult(AppendResult.Result.OK, verified);
    }
}
