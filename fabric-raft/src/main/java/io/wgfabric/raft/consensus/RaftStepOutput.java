package io.wgfabric.raft.consensus;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The disk writes, messages and committed entries that one step of the Raft core produces. The caller must, in this
 * order: install the snapshot, persist term and vote, send {@link #earlyMessages}, append and sync the entries, send
 * {@link #messages} and snapshot chunks, apply committed entries, and deliver query results.
 */
public final class RaftStepOutput {

    public record OutboundMessage(String to, RaftMessage message) {}

    /** A part of a snapshot to read from disk and send to a follower as a {@link RaftMessage.SnapshotRequest}. */
    public record SnapshotChunk(String to, long term, long round, SnapshotMeta meta, long size, long offset) {}

    /** Term and vote, persisted atomically. {@code probation} bars a member that started empty from voting. */
    public record HardState(long term, @Nullable String vote, boolean probation) {
        public HardState(long term, @Nullable String vote) {
            this(term, vote, false);
        }
    }

    /** A snapshot received from the leader, which replaces the log and the applied state. */
    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    public record SnapshotInstall(SnapshotMeta meta, byte[] data, boolean keepsLog) {}

    /** A proposed command that the Raft core rejected without appending it to the log. */
    public record RejectedProposal(RaftEvent.Proposal proposal, RejectReason reason) {}

    /** The result of a {@link RaftEvent.MembershipChange} or {@link RaftEvent.ReadIndexRequest}. */
    public record QueryResult(Object token, @Nullable RejectReason rejectReason, long index) {}

    /** The reason why a Raft member rejected a request. The codes are part of the wire format; never change them. */
    public enum RejectReason {
        NOT_LEADER(1),
        /**
         * The leader is temporarily busy. It was just elected, is changing the membership, or is transferring
         * leadership.
         */
        BUSY(2),
        /** The learner has not caught up or is not connected. */
        NOT_READY(3),
        LAST_VOTER(4),
        /** The leader cannot remove itself; it must transfer leadership first. */
        IS_LEADER(5);

        private final int code;

        RejectReason(int code) {
            this.code = code;
        }

        public int code() {
            return code;
        }
    }

    private @Nullable HardState hardState;
    private @Nullable SnapshotInstall install;
    private final List<OutboundMessage> earlyMessages = new ArrayList<>();
    private List<RaftEntry> entries = List.of();
    private final List<OutboundMessage> messages = new ArrayList<>();
    private final List<SnapshotChunk> chunks = new ArrayList<>();
    private @Nullable SnapshotMeta pinnedSnapshot;
    private final List<RaftEntry> committed = new ArrayList<>();
    private final List<RejectedProposal> rejectedProposals = new ArrayList<>();
    private final List<QueryResult> queryResults = new ArrayList<>();

    public @Nullable HardState hardState() {
        return hardState;
    }

    public @Nullable SnapshotInstall install() {
        return install;
    }

    /**
     * Returns the messages that may be sent before the local log write completes. These are the leader's append
     * requests (dissertation section 10.2.1).
     */
    public List<OutboundMessage> earlyMessages() {
        return earlyMessages;
    }

    /** Returns the entries to append. They replace any existing entries at or after the index of the first one. */
    public List<RaftEntry> entries() {
        return entries;
    }

    public List<OutboundMessage> messages() {
        return messages;
    }

    public List<SnapshotChunk> chunks() {
        return chunks;
    }

    /** Returns the snapshot that is being sent to followers. It must stay on disk; pin it before reading chunks. */
    public @Nullable SnapshotMeta pinnedSnapshot() {
        return pinnedSnapshot;
    }

    /** Returns the committed entries to apply, in order. Indexes are contiguous except after an installed snapshot. */
    public List<RaftEntry> committed() {
        return committed;
    }

    public List<RejectedProposal> rejectedProposals() {
        return rejectedProposals;
    }

    public List<QueryResult> queryResults() {
        return queryResults;
    }

    void hardState(HardState state) {
        hardState = state;
    }

    void pinnedSnapshot(@Nullable SnapshotMeta value) {
        pinnedSnapshot = value;
    }

    void install(SnapshotInstall value) {
        install = value;
    }

    void entries(List<RaftEntry> value) {
        entries = value;
    }
}
