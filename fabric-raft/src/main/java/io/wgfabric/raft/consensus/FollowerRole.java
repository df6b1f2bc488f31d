package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftMessage.AppendRequest;
import io.wgfabric.raft.consensus.RaftMessage.AppendResponse;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotRequest;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotResponse;
import java.io.ByteArrayOutputStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Handles Raft log replication on a follower. It takes only messages of the current term (dissertation sections 3.5 and
 * 5.1).
 */
final class FollowerRole {

    /** A partially received snapshot. Chunks of another snapshot or from another leader are never mixed in. */
    private record IncomingSnapshot(
            String from, long term, SnapshotMeta meta, long size, int checksum, ByteArrayOutputStream bytes) {
        boolean matches(String sender, SnapshotRequest request) {
            return from.equals(sender)
                    && term == request.term()
                    && meta.equals(request.meta())
                    && size == request.size()
                    && checksum == request.checksum();
        }

        boolean hasValidChecksum(byte[] data) {
            CRC32C crc = new CRC32C();
            crc.update(data);
            return (int) crc.getValue() == checksum;
        }
    }

    private final RaftCore core;
    private @Nullable IncomingSnapshot incoming;

    FollowerRole(RaftCore core) {
        this.core = core;
    }

    void handleAppendRequest(String from, AppendRequest request) {
        acceptLeader(from);
        core.probation.onLeaderCommit(request.commit());
        long round = core.probation.roundToConfirm(request.round());
        long previousIndex = request.previousIndex();
        long verifiedIndex = previousIndex + request.entries().size();
        if (previousIndex > core.commitIndex && !matches(previousIndex, request.previousTerm())) {
            // Do not truncate on a mismatch: only a differing entry from the leader proves a conflict.
            core.send(from, new AppendResponse(core.term, round, false, previousIndex, conflictHint(previousIndex)));
            return;
        }
        if (previousIndex <= core.commitIndex
                && core.log.hasTerm(previousIndex)
                && core.log.term(previousIndex) != request.previousTerm()) {
            throw divergenceError(previousIndex, request.previousTerm());
        }
        long expectedIndex = previousIndex + 1;
        for (RaftEntry entry : request.entries()) {
            if (entry.index() != expectedIndex++) {
                throw new IllegalStateException(
                        "entry " + entry.index() + " is out of order in an append request from " + from);
            }
            appendIfAbsent(entry);
        }
        // Section 3.5: advance the commit index only as far as this request has verified the log.
        core.commitIndex = Math.max(core.commitIndex, Math.min(request.commit(), verifiedIndex));
        // Committed entries match every later leader's log (Leader Completeness), so they also count as verified.
        long matchIndex = Math.max(verifiedIndex, core.commitIndex);
        core.probation.advance(from);
        boolean idle = request.idle()
                && core.settings.isAdaptive()
                && core.connected.contains(from)
                && !core.probation.isActive();
        if (idle) {
            core.elections.onLeaderIdle();
        }
        core.send(
                from,
                new AppendResponse(core.term, round, true, core.probation.indexToAcknowledge(matchIndex), 0, idle));
    }

    private void acceptLeader(String from) {
        if (core.role == Role.LEADER) {
            throw new IllegalStateException("two leaders in term " + core.term + ": this member and " + from);
        }
        if (core.leader != null && !core.leader.equals(from)) {
            throw new IllegalStateException("two leaders in term " + core.term + ": " + core.leader + " and " + from);
        }
        core.role = Role.FOLLOWER;
        core.leader = from;
        core.elections.onLeaderContact();
    }

    private boolean matches(long index, long term) {
        return core.log.hasTerm(index) && core.log.term(index) == term;
    }

    /**
     * Appends an entry that is not yet in the log. First truncates any conflicting uncommitted entries (section 3.5).
     */
    private void appendIfAbsent(RaftEntry entry) {
        if (entry.index() <= core.log.lastIndex()) {
            if (!core.log.hasTerm(entry.index())) {
                return; // compacted, so committed and identical
            }
            if (core.log.term(entry.index()) == entry.term()) {
                return;
            }
            if (entry.index() <= core.commitIndex) {
                throw divergenceError(entry.index(), entry.term());
            }
            core.truncateFrom(entry.index());
        }
        core.append(entry);
    }

    private IllegalStateException divergenceError(long index, long term) {
        return new IllegalStateException("this Raft member's log has diverged at committed index " + index + " (term "
                + core.log.term(index) + ", expected " + term
                + "); remove the member, then rejoin the cluster with an empty data directory");
    }

    /**
     * Returns the last index at which this log may match the leader's log. Skips all entries of the conflicting term.
     */
    private long conflictHint(long previousIndex) {
        long index = Math.min(previousIndex, core.log.lastIndex());
        if (index < previousIndex) {
            return Math.max(index, core.commitIndex);
        }
        long conflictTerm = core.log.term(index);
        while (index > core.commitIndex && core.log.term(index) == conflictTerm) {
            index--;
        }
        return index;
    }

    /** Receives a snapshot chunk. Chunks must arrive in order; a snapshot at or below the commit index is ignored. */
    void handleSnapshotRequest(String from, SnapshotRequest request) {
        acceptLeader(from);
        SnapshotMeta meta = request.meta();
        long round = core.probation.roundToConfirm(request.round());
        if (meta.index() <= core.commitIndex) {
            incoming = null;
            core.send(from, new AppendResponse(core.term, round, true, core.commitIndex, 0));
            return;
        }
        if (request.size() > core.settings.maxSnapshotBytes()) {
            throw new IllegalStateException("snapshot of " + request.size() + " bytes exceeds the size limit");
        }
        IncomingSnapshot current = incoming;
        if (current == null || !current.matches(from, request)) {
            current = new IncomingSnapshot(
                    from, request.term(), meta, request.size(), request.checksum(), new ByteArrayOutputStream());
            incoming = current;
        }
        boolean inOrder = request.offset() == current.bytes().size();
        if (inOrder && request.offset() + request.data().length <= request.size()) {
            current.bytes().writeBytes(request.data());
        }
        long received = current.bytes().size();
        byte[] data = received < request.size() ? null : current.bytes().toByteArray();
        if (data != null && !current.hasValidChecksum(data)) {
            // Checksum mismatch: discard the data and request the snapshot again from offset 0.
            incoming = null;
            received = 0;
            data = null;
        }
        if (data == null) {
            core.send(from, new SnapshotResponse(core.term, round, meta.index(), received));
            return;
        }
        incoming = null;
        core.restore(meta, data);
        core.send(from, new AppendResponse(core.term, round, true, core.commitIndex, 0));
    }
}
