package io.wgfabric.jgroups.stack;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An idempotent linearizable read or membership change that is resent to the Raft leader until it responds. */
public final class PendingLeaderRequest {

    /** The type of a query. The codes are part of the wire format and must not change. */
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
    /** The log index that must be applied locally before the query completes, or -1 until the leader responds. */
    volatile long index = -1;

    /** Whether a leader may have received the query. */
    volatile boolean sent;

    volatile @Nullable String lastRejection;

    PendingLeaderRequest(long requestId, Kind kind, String member, long deadlineNanos) {
        this.requestId = requestId;
        this.kind = kind;
        this.member = member;
        this.deadlineNanos = deadlineNanos;
    }

    /** Returns whether this query cannot have changed the cluster, because it is a read or was never sent. */
    boolean hasNoEffect() {
        return kind == Kind.READ || !sent;
    }
}
