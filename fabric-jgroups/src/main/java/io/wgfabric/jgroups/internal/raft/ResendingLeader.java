package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.storage.DurableLog;
import java.util.HashMap;
import java.util.Map;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.InstallSnapshotRequest;
import org.jgroups.protocols.raft.Leader;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.raft.util.CommitTable;
import org.jspecify.annotations.Nullable;

/**
 * A leader for one term that sends heartbeats, and resends missing entries in bounded chunks. jgroups-raft sends no
 * heartbeats, and resends only while no proposals arrive, in one message of any size.
 */
final class ResendingLeader extends Leader {
    /** The longest wait for a chunk to be acknowledged, in election timeouts. */
    private static final int MAX_RESEND_TIMEOUTS = 64;

    /** A chunk of entries on its way to a follower. */
    private record Resend(long lastIndex, long timeout, long deadline) {}

    private final HardenedRaft hardenedRaft;
    private final DurableLog storage;
    private final RaftTiming timing;
    private final Map<Address, Resend> resends = new HashMap<>();
    private long announcedCommit;
    private long lastHeartbeat;
    private long lastEntries;

    ResendingLeader(HardenedRaft raft, DurableLog storage, RaftTiming timing) {
        super(raft);
        hardenedRaft = raft;
        this.storage = storage;
        this.timing = timing;
    }

    /**
     * Tracks how far a follower's log matches. An acknowledgment can arrive late, so it only raises that index. A
     * rejection sets it, because a follower that has restarted may have less than it once reported.
     */
    @Override
    public void handleAppendEntriesResponse(Address sender, long term, AppendResult result) {
        CommitTable.Entry progress = raft.commitTable().get(sender);
        if (progress != null) {
            long matchIndex = result.success() ? Math.max(progress.matchIndex(), result.index()) : result.index();
            // The superclass asserts that neither index of a follower ever decreases, so it gets no earlier values.
            progress.matchIndex(0);
            super.handleAppendEntriesResponse(sender, term, result.commitIndex(0));
            progress.matchIndex(matchIndex).nextIndex(matchIndex + 1);
        }
    }

    /** Records that new entries are being sent to all followers, together with the commit index. */
    void onEntriesSent() {
        announcedCommit = raft.commitIndex();
        lastHeartbeat = timing.now();
        lastEntries = timing.now();
    }

    /** Sends a heartbeat if one is due or the commit index has advanced. Returns whether it did. */
    boolean sendHeartbeatIfDue() {
        long interval = timing.isLeaderIdle(lastEntries) ? timing.idleHeartbeatInterval() : timing.heartbeatInterval();
        boolean due = raft.commitIndex() > announcedCommit || timing.pollDeadline(lastHeartbeat + interval);
        if (due) {
            sendHeartbeat(null);
            announcedCommit = raft.commitIndex();
            lastHeartbeat = timing.now();
            timing.scheduleIn(interval);
        }
        return due;
    }

    /** Announces the commit index. A follower that lacks the last entry rejects this, which triggers a resend. */
    void sendHeartbeat(@Nullable Address member) {
        long term = raft.currentTerm();
        long last = raft.lastAppended();
        var header =
                new AppendEntriesRequest(raft.getAddress(), term, last, storage.termAt(last), term, raft.commitIndex());
        raft.down(new ObjectMessage(member, new LogEntries())
                .putHeader(raft.getId(), header)
                .setFlag(Message.TransientFlag.DONT_LOOPBACK));
    }

    /** Sends a follower that rejected the last request its next chunk of entries, unless one is on its way. */
    void resendIfRejected(Address member, CommitTable.Entry progress) {
        long next = progress.nextIndex();
        boolean wasRejected = progress.sendSingleMessage(); // the superclass sets this flag after a rejection
        if (!wasRejected || next > raft.lastAppended()) {
            return;
        }
        Resend previous = resends.get(member);
        boolean unacknowledged = previous != null && next <= previous.lastIndex();
        if (previous != null && unacknowledged && !timing.pollDeadline(previous.deadline())) {
            return;
        }
        progress.sendSingleMessage(false);
        if (next <= storage.firstAppended()) {
            // The header alone tells the follower to fetch the snapshot; see StateFetcher.
            var header = new InstallSnapshotRequest(raft.currentTerm(), raft.getAddress(), 0, 0);
            raft.down(new EmptyMessage(member).putHeader(raft.getId(), header));
            return;
        }
        long last = storage.endOfChunk(next, HardenedRaft.MAX_CHUNK_BYTES);
        // A fixed timeout would flood a link that needs longer than that for one chunk.
        long timeout = previous != null && unacknowledged
                ? Math.min(2 * previous.timeout(), MAX_RESEND_TIMEOUTS * timing.electionTimeout())
                : 2 * timing.electionTimeout();
        resends.keySet().retainAll(raft.commitTable().keys());
        resends.put(member, new Resend(last, timeout, timing.scheduleIn(timeout)));
        lastEntries = timing.now();
        hardenedRaft.resendChunk(member, next, last);
        sendHeartbeat(member);
    }
}
