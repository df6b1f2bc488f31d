package io.wgfabric.jgroups;

import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.Follower;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * A follower that commits and acknowledges only entries that it has compared with the leader's log (Raft paper, figure
 * 2). It passes on to jgroups-raft only the part of a request that is new, which is the case that it handles correctly.
 * Guarded by the Raft lock.
 */
final class VerifyingFollower extends Follower {
    private final DurableLog storage;
    private final HardenedElection election;

    private long term;
    /** The log equals that of the leader of {@link #term} up to this index. */
    private long verified;
    /** Where the leader's log ended at first contact. It covers whatever this member stored on an earlier disk. */
    private long recoveryTarget;

    VerifyingFollower(HardenedRaft raft, DurableLog storage, HardenedElection election) {
        super(raft);
        this.storage = storage;
        this.election = election;
    }

    @Override
    public AppendResult handleAppendEntriesRequest(
            @Nullable LogEntries entries,
            Address leader,
            long previousIndex,
            long previousTerm,
            long entryTerm,
            long leaderCommit) {
        LogEntry[] received = entries == null ? new LogEntry[0] : entries.toArray();
        onRequest(leader, previousIndex + received.length);
        if (!matches(previousIndex, previousTerm)) {
            return new AppendResult(AppendResult.Result.FAIL_ENTRY_NOT_FOUND, verified);
        }
        int known = 0;
        while (known < received.length && matches(previousIndex + known + 1, received[known].term())) {
            known++;
        }
        var fresh = new LogEntries();
        for (int i = known; i < received.length; i++) {
            fresh.add(received[i]);
        }
        long lastKnown = previousIndex + known;
        long end = Math.max(verified, previousIndex + received.length);
        super.handleAppendEntriesRequest(
                fresh,
                leader,
                lastKnown,
                storage.termAt(lastKnown),
                known < received.length ? received[known].term() : 0,
                Math.min(leaderCommit, end));
        verified = end;
        if (verified >= recoveryTarget) {
            storage.endRecovery();
        }
        return new AppendResult(AppendResult.Result.OK, verified);
    }

    /** Ignores a snapshot that the log already covers, because installing it would discard the entries after it. */
    @Override
    public void handleInstallSnapshotRequest(Message message, Address leader, long index, long lastTerm) {
        onRequest(leader, index);
        if (!matches(index, lastTerm)) {
            super.handleInstallSnapshotRequest(message, leader, index, lastTerm);
        }
        if (matches(index, lastTerm)) {
            verified = Math.max(verified, index);
        }
    }

    private void onRequest(Address leader, long lastIndex) {
        raft.leader(leader);
        election.onLeaderContact();
        if (term != raft.currentTerm()) {
            term = raft.currentTerm();
            verified = raft.commitIndex();
            recoveryTarget = Math.max(1, lastIndex);
        }
    }

    private boolean matches(long index, long expectedTerm) {
        return index <= verified || storage.termAt(index) == expectedTerm;
    }
}
