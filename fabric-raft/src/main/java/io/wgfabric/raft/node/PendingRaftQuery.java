package io.wgfabric.raft.node;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A linearizable read or membership change that awaits the Raft leader's response. It is idempotent and is resent until
 * then.
 */
public final class PendingRaftQuery {

    /** The type of a request to the Raft leader. The codes are part of the wire format and must not change. */
    public enum Kind {
        READ(1),
        ADD_VOTER(2),
        REMOVE_VOTER(3);

        private final int code;

        Kind(int code) {
            this.code = code;
        }

        int code() {
            return code;
        }
    }

    final long requestId;
    final Kind kind;
    final String member;
    final long deadlineNanos;
    final CompletableFuture<Void> future = new CompletableFuture<>();

    volatile long nextAttemptNanos;
    /** The log index that must be applied locally before this request completes. -1 until the leader responds. */
    volatile long index = -1;

    /** Whether this request has been sent. If so, a leader may have received it. */
    volatile boolean sent;

    volatile @Nullable String lastRejection;

    PendingRaftQuery(long requestId, Kind kind, String member, long deadlineNanos) {
        this.requestId = requestId;
        this.kind = kind;
        this.member = member;
        this.deadlineNanos = deadlineNanos;
    }

    boolean hasNoEffect() {
        return kind == Kind.READ || !sent;
    }
}
