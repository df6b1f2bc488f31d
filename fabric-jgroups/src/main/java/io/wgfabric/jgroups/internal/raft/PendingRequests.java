package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.ReplicatedLogException.Outcome;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The commands, reads and membership changes that callers are waiting for. It limits their number, ends each within its
 * timeout, and decides whether a failure leaves the outcome unknown. Thread-safe.
 */
final class PendingRequests {
    static final int MAX_PENDING = 8192;
    private static final long MAX_PENDING_BYTES = 64 << 20;

    /** One call. Only the first completion or failure counts. */
    final class Request {
        private final CompletableFuture<byte[]> result = new CompletableFuture<>();
        private final int bytes;
        private final String timeoutReason;
        private final boolean needsLeader;
        private @Nullable Future<?> timeout;
        private boolean mayTakeEffect;
        private volatile boolean done;

        private Request(int bytes, String timeoutReason, boolean needsLeader) {
            this.needsLeader = needsLeader;
            this.bytes = bytes;
            this.timeoutReason = timeoutReason;
        }

        CompletableFuture<byte[]> result() {
            return result;
        }

        boolean isDone() {
            return done;
        }

        /** Records whether the request can still change the state. Returns false if it has ended and must not be sent. */
        boolean setMayTakeEffect(boolean value) {
            synchronized (PendingRequests.this) {
                mayTakeEffect = value;
                return !done;
            }
        }

        void complete(byte[] value) {
            synchronized (PendingRequests.this) {
                finish(() -> result.complete(value));
            }
        }

        void fail(String reason) {
            synchronized (PendingRequests.this) {
                fail(
                        mayTakeEffect
                                ? new ReplicatedLogException(
                                        Outcome.UNKNOWN,
                                        reason
                                                + "; the outcome is unknown, so check the result, or retry with the same idempotency key")
                                : new ReplicatedLogException(Outcome.NOT_APPLIED, reason));
            }
        }

        private void fail(ReplicatedLogException failure) {
            finish(() -> result.completeExceptionally(failure));
        }

        private void finish(Runnable completion) {
            if (!done) {
                done = true;
                pending.remove(this);
                pendingBytes -= bytes;
                if (timeout != null) {
                    timeout.cancel(false);
                }
                callbacks.execute(completion);
            }
        }

        private void expire() {
            synchronized (PendingRequests.this) {
                if (hasLeader || !isWaitingForLeader()) {
                    fail(timeoutReason);
                } else {
                    fail(noLeader.get());
                }
            }
        }

        private boolean isWaitingForLeader() {
            return needsLeader && !mayTakeEffect;
        }
    }

    private final Set<Request> pending = new HashSet<>();
    private final ScheduledExecutorService timer;
    private final Executor callbacks;
    private final Supplier<ReplicatedLogException> noLeader;
    private long pendingBytes;
    private boolean hasLeader;
    private boolean quorumLost;
    private @Nullable String stopReason;

    /**
     * @param callbacks completes the futures, so that callers' code runs neither under a lock nor on the Raft thread
     * @param noLeader explains to an operator why there is no leader
     */
    PendingRequests(ScheduledExecutorService timer, Executor callbacks, Supplier<ReplicatedLogException> noLeader) {
        this.timer = timer;
        this.callbacks = callbacks;
        this.noLeader = noLeader;
    }

    /** Returns a new request, which has already failed if it cannot be served. */
    Request open(int bytes, Duration timeout, String timeoutReason) {
        return admit(new Request(bytes, timeoutReason, true), timeout);
    }

    /** Like {@link #open}, for a request that this member can serve without a leader. */
    Request openLocal(Duration timeout, String timeoutReason) {
        return admit(new Request(0, timeoutReason, false), timeout);
    }

    private synchronized Request admit(Request request, Duration timeout) {
        ReplicatedLogException rejection = rejection(request);
        if (rejection != null) {
            request.done = true;
            request.result.completeExceptionally(rejection);
        } else {
            pending.add(request);
            pendingBytes += request.bytes;
            request.timeout =
                    timer.schedule(request::expire, TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        }
        return request;
    }

    private @Nullable ReplicatedLogException rejection(Request request) {
        if (stopReason != null) {
            return new ReplicatedLogException(Outcome.NOT_APPLIED, stopReason);
        }
        if (quorumLost && request.needsLeader) {
            return noLeader.get();
        }
        if (pending.size() >= MAX_PENDING || pendingBytes + request.bytes > MAX_PENDING_BYTES) {
            return new ReplicatedLogException(Outcome.NOT_APPLIED, "too many commands are pending; retry later");
        }
        return null;
    }

    /** @param isQuorumLost whether there has been no leader for so long that requests should fail without waiting */
    synchronized void update(boolean isLeaderKnown, boolean isQuorumLost) {
        hasLeader = isLeaderKnown;
        quorumLost = isQuorumLost;
        if (quorumLost) {
            List.copyOf(pending).stream()
                    .filter(Request::isWaitingForLeader)
                    .forEach(request -> request.fail(noLeader.get()));
        }
    }

    /** Fails all pending and future requests. */
    synchronized void stop(String reason) {
        stopReason = reason;
        List.copyOf(pending).forEach(request -> request.fail(reason));
    }
}
