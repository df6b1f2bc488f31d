package io.wgfabric.jgroups;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this member's proposals until they are applied locally or time out.
 *
 * <p>A proposal is valid only in the term in which it is sent, and terms never decrease along the log. So once an entry
 * of a later term is applied, a proposal that has not appeared never will, and it can be sent again without being
 * applied twice. Thread-safe.
 */
final class ProposalTracker {
    static final int MAX_PENDING = 8192;

    private static final long MAX_PENDING_BYTES = 64 << 20;
    private static final long UNSENT = 0;

    private static final class Pending {
        final Proposal.Kind kind;
        final long sequence;
        final byte[] command;
        final long startNanos = System.nanoTime();
        final CompletableFuture<byte[]> result = new CompletableFuture<>();
        long sentInTerm = UNSENT;

        @Nullable Future<?> timeout;

        Pending(Proposal.Kind kind, long sequence, byte[] command) {
            this.kind = kind;
            this.sequence = sequence;
            this.command = command;
        }

        boolean mayTakeEffect() {
            return sentInTerm != UNSENT && kind == Proposal.Kind.COMMAND;
        }
    }

    private final long origin = new SecureRandom().nextLong();
    private final Map<Long, Pending> pending = new LinkedHashMap<>();
    private final ScheduledExecutorService timer;
    private final Executor callbacks;
    private final Supplier<RaftLogMetricsListener> metrics;
    private final Supplier<String> noLeaderReason;

    private long lastSequence;
    private long pendingBytes;
    private long appliedTerm;
    private boolean hasUnsent;
    private @Nullable Leader leader;
    private @Nullable String noQuorumReason;
    private @Nullable String stopReason;

    /** The leader of a term. {@code sender} returns false if a proposal did not leave this member. */
    record Leader(long term, Predicate<Proposal> sender) {}

    /**
     * @param callbacks completes the futures, so that callers' code never runs under a lock
     * @param noLeaderReason the error message for a proposal that times out without a leader
     */
    ProposalTracker(
            ScheduledExecutorService timer,
            Executor callbacks,
            Supplier<RaftLogMetricsListener> metrics,
            Supplier<String> noLeaderReason) {
        this.timer = timer;
        this.callbacks = callbacks;
        this.metrics = metrics;
        this.noLeaderReason = noLeaderReason;
    }

    synchronized CompletableFuture<byte[]> propose(Proposal.Kind kind, byte[] command, Duration timeout) {
        if (stopReason != null) {
            return CompletableFuture.failedFuture(new ReplicatedLogException(Outcome.NOT_APPLIED, stopReason));
        }
        if (noQuorumReason != null) {
            return CompletableFuture.failedFuture(ReplicatedLogException.noQuorum(noQuorumReason));
        }
        if (pending.size() >= MAX_PENDING || pendingBytes + command.length > MAX_PENDING_BYTES) {
            return CompletableFuture.failedFuture(
                    new ReplicatedLogException(Outcome.NOT_APPLIED, "too many commands are pending; retry later"));
        }
        var request = new Pending(kind, ++lastSequence, command);
        pending.put(request.sequence, request);
        pendingBytes += command.length;
        request.timeout =
                timer.schedule(() -> expire(request), TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        if (!hasUnsent) {
            send(request);
        }
        return request.result;
    }

    /** Sends only after the leader's first entry has been applied, which proves that it knows that it leads. */
    private void send(Pending request) {
        if (leader != null
                && leader.term() == appliedTerm
                && leader.sender()
                        .test(new Proposal(request.kind, appliedTerm, origin, request.sequence, request.command))) {
            request.sentInTerm = appliedTerm;
        } else {
            hasUnsent = true;
        }
    }

    /**
     * Sends waiting proposals, or fails them.
     *
     * @param newAppliedTerm the term of the last entry that was applied or restored from a snapshot
     * @param newNoQuorumReason the error message if waiting for a leader is pointless, otherwise null
     */
    synchronized void update(long newAppliedTerm, @Nullable Leader newLeader, @Nullable String newNoQuorumReason) {
        if (newAppliedTerm > appliedTerm) {
            appliedTerm = newAppliedTerm;
            pending.values().forEach(request -> request.sentInTerm = UNSENT);
            hasUnsent = true;
        }
        leader = newLeader;
        noQuorumReason = newNoQuorumReason;
        if (newNoQuorumReason != null) {
            for (Pending request : List.copyOf(pending.values())) {
                if (!request.mayTakeEffect()) {
                    fail(request, ReplicatedLogException.noQuorum(newNoQuorumReason));
                }
            }
        } else if (hasUnsent) {
            hasUnsent = false;
            for (Pending request : pending.values()) {
                if (request.sentInTerm == UNSENT && !hasUnsent) {
                    send(request);
                }
            }
        }
    }

    synchronized void onApplied(Proposal proposal, byte[] result) {
        Pending request = proposal.origin() == origin ? pending.get(proposal.sequence()) : null;
        if (request == null) {
            return;
        }
        if (proposal.kind() == Proposal.Kind.REJECTED) {
            fail(request, new ReplicatedLogException(Outcome.NOT_APPLIED, "the Raft leader rejected the command"));
            return;
        }
        if (proposal.kind() == Proposal.Kind.COMMAND) {
            metrics.get().commandApplied(System.nanoTime() - request.startNanos);
        }
        remove(request);
        callbacks.execute(() -> request.result.complete(result));
    }

    /** A snapshot hides which proposals it contains, so commands in flight fail and barriers are sent again. */
    synchronized void onSnapshotInstalled() {
        for (Pending request : List.copyOf(pending.values())) {
            if (request.mayTakeEffect()) {
                fail(request, failure(request, "this member caught up from a snapshot while the command was pending"));
            } else {
                request.sentInTerm = UNSENT;
                hasUnsent = true;
            }
        }
    }

    /** Fails all pending and future proposals. */
    synchronized void stop(String reason) {
        stopReason = reason;
        List.copyOf(pending.values()).forEach(request -> fail(request, failure(request, reason)));
    }

    private synchronized void expire(Pending request) {
        if (pending.containsKey(request.sequence)) {
            fail(
                    request,
                    leader == null && !request.mayTakeEffect()
                            ? ReplicatedLogException.noQuorum(noLeaderReason.get())
                            : failure(request, "a Raft quorum did not respond in time"));
        }
    }

    private static ReplicatedLogException failure(Pending request, String reason) {
        return request.mayTakeEffect()
                ? new ReplicatedLogException(
                        Outcome.UNKNOWN, reason + "; the outcome is unknown, so retry with the same request ID")
                : new ReplicatedLogException(Outcome.NOT_APPLIED, reason);
    }

    private void fail(Pending request, ReplicatedLogException failure) {
        remove(request);
        callbacks.execute(() -> request.result.completeExceptionally(failure));
    }

    private void remove(Pending request) {
        pending.remove(request.sequence);
        pendingBytes -= request.command.length;
        if (request.timeout != null) {
            request.timeout.cancel(false);
        }
    }
}
