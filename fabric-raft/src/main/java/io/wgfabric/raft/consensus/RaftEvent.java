package io.wgfabric.raft.consensus;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An input to the Raft core. A step without events only advances the clock. */
public sealed interface RaftEvent {

    record MessageReceived(String from, RaftMessage message) implements RaftEvent {}

    /**
     * A request to append a command to the log.
     *
     * @param term the leader's term as known to the proposer. The command is rejected in any other term, so if it is
     *     not applied before the first entry of a later term, it never will be.
     * @param from the proposing member, which is notified as soon as the entry commits
     */
    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    record Proposal(long term, String from, long origin, long requestId, byte[] data) implements RaftEvent {}

    record MembershipChange(String member, boolean add, Object token) implements RaftEvent {}

    /** A request for the index that a linearizable read must wait for (section 6.4). */
    record ReadIndexRequest(String from, Object token) implements RaftEvent {}

    /** A request to transfer leadership to {@code target}. A null target means the most up-to-date voter. */
    record TransferLeadership(@Nullable String target) implements RaftEvent {}

    /** The set of connected members has changed. It is only a hint and is never used for a quorum. */
    record ConnectivityChanged(Set<String> members) implements RaftEvent {}

    /** The log has been persisted up to this index. */
    record LogPersisted(long index) implements RaftEvent {}

    /** A snapshot of {@code size} bytes was persisted. Entries after {@code retainAfter} stay in the log. */
    record SnapshotTaken(SnapshotMeta meta, long size, long retainAfter) implements RaftEvent {}
}
