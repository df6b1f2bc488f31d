package io.wgfabric.raft.consensus;

import java.util.List;

/** A Raft protocol message between two members. Every message carries the sender's term (dissertation figure 3.1). */
public sealed interface RaftMessage {

    long term();

    /**
     * Requests a vote or, if {@code pre} is set, a pre-vote (section 9.6).
     *
     * @param term the candidate's term; for a pre-vote, the term in which it would campaign
     * @param transfer whether the leader requested this election, which overrides its lease (section 4.2.3)
     */
    record VoteRequest(long term, boolean pre, boolean transfer, long lastIndex, long lastTerm)
            implements RaftMessage {}

    /**
     * The response to a {@link VoteRequest}. {@code term} is the voter's term, except that a granted pre-vote carries
     * the requested term.
     */
    record VoteResponse(long term, boolean pre, boolean granted) implements RaftMessage {}

    /**
     * Replicates log entries (AppendEntries); without entries it is a heartbeat.
     *
     * @param round the heartbeat round, which the response echoes to confirm leadership for reads (section 6.4)
     * @param previousIndex the index before the first entry
     * @param commit the leader's commit index
     * @param idle whether the leader asks to send the next heartbeat only after {@link RaftSettings#idleHeartbeatMillis}
     */
    record AppendRequest(
            long term,
            long round,
            long previousIndex,
            long previousTerm,
            long commit,
            List<RaftEntry> entries,
            boolean idle)
            implements RaftMessage {
        public AppendRequest(
                long term, long round, long previousIndex, long previousTerm, long commit, List<RaftEntry> entries) {
            this(term, round, previousIndex, previousTerm, commit, entries, false);
        }
    }

    /**
     * The response to an {@link AppendRequest}.
     *
     * @param index on success, the last index that the request verified (previous index plus entry count), never the
     *     end of the log; on rejection, the {@code previousIndex} that did not match
     * @param hint on rejection, the last index at which the logs may match (end of section 3.5)
     * @param idle whether the follower agrees to the idle heartbeat interval. Older members never do.
     */
    record AppendResponse(long term, long round, boolean success, long index, long hint, boolean idle)
            implements RaftMessage {
        public AppendResponse(long term, long round, boolean success, long index, long hint) {
            this(term, round, success, index, hint, false);
        }
    }

    /** Carries one chunk of a snapshot (section 5.1). The size and CRC32C checksum describe the whole snapshot. */
    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    record SnapshotRequest(long term, long round, SnapshotMeta meta, long size, int checksum, long offset, byte[] data)
            implements RaftMessage {}

    /**
     * Acknowledges a snapshot chunk. It is not sent for the last chunk. {@code offset} is the start of the next
     * expected chunk.
     */
    record SnapshotResponse(long term, long round, long index, long offset) implements RaftMessage {}

    /**
     * A request for permission to vote again, sent by a voter that lost its disk. The leader appends a no-op entry with
     * the token as its origin. The voter can thus observe a commit that happened after its data loss, which makes
     * voting safe.
     */
    record ReadmitRequest(long term, long token) implements RaftMessage {}

    /** Tells an up-to-date voter to start an election immediately. See section 3.10 of the Raft dissertation. */
    record TimeoutNow(long term) implements RaftMessage {}
}
