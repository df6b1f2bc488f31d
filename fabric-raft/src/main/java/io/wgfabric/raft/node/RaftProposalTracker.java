package io.wgfabric.raft.node;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this member's Raft proposals until they are applied. It forwards them to the leader and retries them safely.
 * Thread-safe.
 *
 * <p>A command is identified by (origin, request ID) and is sent to the leader of one term, which appends it in that
 * term or not at all. A member therefore recognizes its own command when applying it, regardless of the leader. Once it
 * has applied an entry of a later term without seeing the command, that attempt can never be applied, and the command
 * is safely sent again. Lost responses do not matter. An attempt is resent to the same leader after {@link
 * #RESEND_NANOS}, in case it was lost with a connection; the leader deduplicates it.
 *
 * <p>Every request completes by its timeout, within one tick, and reports what is known about its outcome. A request
 * that was never sent is rejected earlier, once there has been no leader for {@link #NO_LEADER_TIMEOUT_NANOS}. A
 * partitioned leader steps down within two election timeouts; the outcome of commands in its log then stays unknown
 * until they time out, whereas reads fail earlier.
 */
public final class RaftProposalTracker {
    /**
     * The number of low bits in a request ID that hold the retry count. The count keeps a late rejection from matching
     * a newer retry.
     */
    private static final int ATTEMPT_BITS = 12;
    /** The right shift that keeps the random first request ID small. This prevents request IDs from overflowing. */
    private static final int INITIAL_ID_SHIFT = 24;

    private static final long LAST_ATTEMPT = (1L << ATTEMPT_BITS) - 1;

    /**
     * How long requests wait for a leader. It exceeds an election timeout that has doubled twice (at most 2.4 s), so
     * that one split vote is not mistaken for a loss of quorum.
     */
    static final long NO_LEADER_TIMEOUT_NANOS = 3_000_000_000L;

    /** The delay before a forwarded command is resent. It exceeds the time that a busy leader needs to commit. */
    static final long RESEND_NANOS = 1_000_000_000L;

    private static final long MAX_PENDING_BYTES = 64L << 20;

    private static final class PendingProposal {
        final byte[] command;
        final long deadlineNanos;
        final CompletableFuture<byte[]> future = new CompletableFuture<>();
        /** The Raft term of the leader that the command was sent to. 0 while waiting for a leader. */
        long sentTerm;

        long attemptId;

        long sentNanos;

        PendingProposal(byte[] command, long deadlineNanos) {
            this.command = command;
            this.deadlineNanos = deadlineNanos;
        }
    }

    /** The leader and its term, as known locally. A change reroutes pending requests. */
    public record Leadership(long term, @Nullable String leader) {}

    private final String self;
    private final long origin;
    private final int maxPending;
    private final FrameSender network;
    private final RaftEventQueue mailbox;
    private final Executor callbackExecutor;
    private final LongSupplier nanoClock;
    private final Supplier<String> noLeaderMessage;
    private final AtomicLong requestIds;
    private final Map<Long, PendingProposal> pending = new ConcurrentHashMap<>();
    private final AtomicLong pendingBytes = new AtomicLong();
    private final PendingRaftQueries queries;
    private final ProposalDeduplicator deduplicator = new ProposalDeduplicator();
    private volatile Leadership leadership = new Leadership(0, null);
    /**
     * The time at which the current leaderless period began. Null while there is a leader and before the first tick.
     */
    private volatile @Nullable Long noLeaderSince;

    /** The highest term of any applied entry. Attempts from earlier terms that have not been applied never will be. */
    private volatile long appliedTerm;

    private volatile @Nullable Throwable stopCause;

    /** Creates a proposal tracker. {@code origin} is a random ID that is unique to each start of each member. */
    public RaftProposalTracker(
            String self,
            long origin,
            int maxPending,
            FrameSender network,
            RaftEventQueue mailbox,
            Executor callbackExecutor,
            LongSupplier nanoClock,
            Supplier<String> noLeaderMessage) {
        this.self = self;
        this.origin = origin;
        // A response or rejection addressed to an earlier incarnation must not match a new request.
        long initialId = origin >>> INITIAL_ID_SHIFT;
        this.requestIds = new AtomicLong(initialId);
        this.maxPending = maxPending;
        this.network = network;
        this.mailbox = mailbox;
        this.callbackExecutor = callbackExecutor;
        this.nanoClock = nanoClock;
        this.noLeaderMessage = noLeaderMessage;
        this.queries =
                new PendingRaftQueries(self, initialId, maxPending, network, mailbox, callbackExecutor, nanoClock);
    }

    public CompletableFuture<byte[]> append(byte[] command, Duration timeout) {
        if (stopCause != null) {
            return CompletableFuture.failedFuture(stoppedException(Outcome.NOT_APPLIED));
        }
        if (isQuorumLost()) {
            return CompletableFuture.failedFuture(ReplicatedLogException.noQuorum(noLeaderMessage.get()));
        }
        if (pending.size() >= maxPending) {
            return CompletableFuture.failedFuture(new ReplicatedLogException(
                    Outcome.NOT_APPLIED, "too many pending commands (limit " + maxPending + "); retry later"));
        }
        if (pendingBytes.addAndGet(command.length) > MAX_PENDING_BYTES) {
            pendingBytes.addAndGet(-command.length);
            return CompletableFuture.failedFuture(new ReplicatedLogException(
                    Outcome.NOT_APPLIED, "too much data is waiting to be replicated; retry later"));
        }
        long requestId = requestIds.incrementAndGet();
        PendingProposal proposal = new PendingProposal(command, nanoClock.getAsLong() + timeout.toNanos());
        pending.put(requestId, proposal);
        route(requestId, proposal);
        if (stopCause != null && remove(requestId) != null) {
            fail(proposal.future, stoppedException(Outcome.UNKNOWN));
        }
        return proposal.future;
    }

    private void route(long requestId, PendingProposal proposal) {
        Leadership current = leadership;
        String leader = current.leader();
        synchronized (proposal) {
            // After the last attempt the command waits for its timeout: another attempt would overflow into the next
            // request ID.
            if (leader == null || proposal.sentTerm != 0 || (proposal.attemptId & LAST_ATTEMPT) == LAST_ATTEMPT) {
                return;
            }
            proposal.sentTerm = current.term();
            proposal.attemptId = proposal.attemptId == 0 ? requestId << ATTEMPT_BITS : proposal.attemptId + 1;
            proposal.sentNanos = nanoClock.getAsLong();
            long term = current.term();
            boolean sent = leader.equals(self)
                    ? mailbox.offer(new RaftEvent.Proposal(term, self, origin, proposal.attemptId, proposal.command))
                    : forward(leader, proposal);
            if (!sent) {
                proposal.sentTerm = 0;
            }
        }
    }

    private void resend(PendingProposal proposal, long now) {
        Leadership current = leadership;
        String leader = current.leader();
        synchronized (proposal) {
            if (leader != null
                    && !leader.equals(self)
                    && proposal.sentTerm == current.term()
                    && now - proposal.sentNanos >= RESEND_NANOS) {
                proposal.sentNanos = now;
                forward(leader, proposal);
            }
        }
    }

    private boolean forward(String leader, PendingProposal proposal) {
        return network.send(
                leader,
                new RaftFrame.ForwardedProposal(proposal.sentTerm, origin, proposal.attemptId, proposal.command));
    }

    /** Returns the ID of the proposal that was sent under {@code attemptId}. Each retry has its own attempt ID. */
    static long requestIdOf(long attemptId) {
        return attemptId >>> ATTEMPT_BITS;
    }

    public CompletableFuture<Void> query(PendingRaftQuery.Kind kind, String member, Duration timeout) {
        if (stopCause != null) {
            return CompletableFuture.failedFuture(stoppedException(Outcome.NOT_APPLIED));
        }
        if (isQuorumLost()) {
            return CompletableFuture.failedFuture(ReplicatedLogException.noQuorum(noLeaderMessage.get()));
        }
        PendingRaftQuery query;
        try {
            query = queries.submit(kind, member, timeout);
        } catch (ReplicatedLogException e) {
            return CompletableFuture.failedFuture(e);
        }
        if (stopCause != null) {
            queries.fail(query, stoppedException(Outcome.UNKNOWN));
        }
        return query.future;
    }

    public void handleFrame(String from, RaftFrame frame) {
        if (frame instanceof RaftFrame.ForwardedProposal forwarded) {
            handleForwarded(from, forwarded);
        } else if (frame instanceof RaftFrame.ProposalRejection rejection) {
            onRejected(rejection.term(), rejection.requestId());
        } else if (frame instanceof RaftFrame.QueryRequest request) {
            queries.handleRequest(from, request);
        } else if (frame instanceof RaftFrame.QueryResponse response) {
            queries.handleResponse(response);
        }
    }

    private void handleForwarded(String from, RaftFrame.ForwardedProposal forwarded) {
        ProposalDeduplicator.Decision decision = deduplicator.onReceived(forwarded.origin(), forwarded.requestId());
        if (decision == ProposalDeduplicator.Decision.DROP) {
            return;
        }
        RaftEvent.Proposal event = new RaftEvent.Proposal(
                forwarded.term(), from, forwarded.origin(), forwarded.requestId(), forwarded.command());
        if (decision == ProposalDeduplicator.Decision.REJECT_AGAIN || !mailbox.offer(event)) {
            sendRejection(event);
        }
    }

    public void onRejected(RaftStepOutput.RejectedProposal rejected) {
        RaftEvent.Proposal event = rejected.proposal();
        if (event.from().equals(self)) {
            onRejected(event.term(), event.requestId());
        } else {
            sendRejection(event);
        }
    }

    private void sendRejection(RaftEvent.Proposal event) {
        deduplicator.onRejected(event.origin(), event.requestId());
        network.send(event.from(), new RaftFrame.ProposalRejection(event.term(), event.requestId()));
    }

    private void onRejected(long term, long attemptId) {
        PendingProposal proposal = pending.get(requestIdOf(attemptId));
        if (proposal != null) {
            synchronized (proposal) {
                if (proposal.sentTerm == term && proposal.attemptId == attemptId) {
                    proposal.sentTerm = 0; // the next tick resends it
                }
            }
        }
    }

    public void onQueryResult(RaftStepOutput.QueryResult result) {
        queries.onResult(result);
    }

    /** Resends the pending proposals of earlier terms. Runs on the apply thread, before any entry of the new term. */
    void onNewTermApplied(long term) {
        appliedTerm = term;
        pending.forEach(this::reroute);
    }

    private void reroute(long requestId, PendingProposal proposal) {
        synchronized (proposal) {
            if (proposal.sentTerm != 0 && proposal.sentTerm < appliedTerm) {
                proposal.sentTerm = 0;
            }
        }
        route(requestId, proposal);
    }

    /** Completes the pending local proposal for an applied entry, if any. Called on the apply thread. */
    void onApplied(RaftEntry entry, byte[] result) {
        if (entry.origin() == origin) {
            PendingProposal proposal = remove(requestIdOf(entry.requestId()));
            if (proposal != null) {
                callbackExecutor.execute(() -> proposal.future.complete(result));
            }
        }
    }

    /** Called on the apply thread when all entries up to this index have been applied. */
    void onAppliedUpTo(long index) {
        queries.onAppliedUpTo(index);
    }

    /** Fails the pending commands that an installed snapshot may already include. Their result is unknown. */
    void onSnapshotInstalled(SnapshotMeta meta) {
        pending.forEach((requestId, proposal) -> {
            boolean outcomeUnknown;
            synchronized (proposal) {
                outcomeUnknown = proposal.sentTerm != 0 && proposal.sentTerm <= meta.term();
            }
            if (outcomeUnknown && remove(requestId) != null) {
                String message = "cannot tell whether the command was committed; retry with the same request ID";
                fail(proposal.future, new ReplicatedLogException(Outcome.UNKNOWN, message));
            }
        });
        onAppliedUpTo(meta.index());
    }

    public void onLeadershipChanged(Leadership newLeadership) {
        leadership = newLeadership;
        pending.forEach(this::route);
        queries.onLeaderChanged(newLeadership.leader());
    }

    private boolean isQuorumLost() {
        Long since = noLeaderSince;
        return since != null && leadership.leader() == null && nanoClock.getAsLong() - since >= NO_LEADER_TIMEOUT_NANOS;
    }

    /** Returns whether requests are pending or there is no leader. Only then is {@link #tick} needed. */
    boolean needsTick() {
        return !pending.isEmpty() || queries.hasPending() || leadership.leader() == null;
    }

    /**
     * Checks the pending requests for timeouts. Fails those that have timed out or have waited too long for a leader,
     * and retries the others.
     */
    public void tick() {
        long now = nanoClock.getAsLong();
        if (leadership.leader() != null) {
            noLeaderSince = null;
        } else if (noLeaderSince == null) {
            noLeaderSince = now;
        }
        if (isQuorumLost()) {
            rejectUnsent();
        }
        pending.forEach((requestId, proposal) -> {
            if (proposal.deadlineNanos - now <= 0) {
                expire(requestId, proposal);
            } else {
                reroute(requestId, proposal);
                resend(proposal, now);
            }
        });
        queries.tick(now);
    }

    private void rejectUnsent() {
        ReplicatedLogException cause = ReplicatedLogException.noQuorum(noLeaderMessage.get());
        pending.forEach((requestId, proposal) -> {
            boolean unsent;
            synchronized (proposal) {
                unsent = proposal.sentTerm == 0;
                proposal.sentTerm = unsent ? Long.MAX_VALUE : proposal.sentTerm; // prevents any later send
            }
            if (unsent && remove(requestId) != null) {
                fail(proposal.future, cause);
            }
        });
        queries.rejectIfNoEffect(cause);
    }

    private void expire(long requestId, PendingProposal proposal) {
        boolean sent;
        synchronized (proposal) {
            sent = proposal.sentTerm != 0;
            proposal.sentTerm = Long.MAX_VALUE; // prevents any resend
        }
        if (remove(requestId) != null) {
            String message = sent
                    ? "commit was not confirmed within the timeout"
                    : "no leader accepted the command within the timeout";
            fail(proposal.future, new ReplicatedLogException(sent ? Outcome.UNKNOWN : Outcome.NOT_APPLIED, message));
        }
    }

    private @Nullable PendingProposal remove(long requestId) {
        PendingProposal proposal = pending.remove(requestId);
        if (proposal != null) {
            pendingBytes.addAndGet(-proposal.command.length);
        }
        return proposal;
    }

    /** Fails all pending and future requests. */
    public void stop(Throwable cause) {
        stopCause = cause;
        pending.forEach((requestId, proposal) -> {
            if (remove(requestId) != null) {
                fail(proposal.future, stoppedException(Outcome.UNKNOWN));
            }
        });
        queries.stop(() -> stoppedException(Outcome.UNKNOWN));
    }

    private ReplicatedLogException stoppedException(Outcome outcome) {
        Throwable cause = stopCause;
        return new ReplicatedLogException(
                outcome, "this member has stopped: " + (cause == null ? "" : cause.getMessage()), cause);
    }

    private void fail(CompletableFuture<?> future, ReplicatedLogException cause) {
        callbackExecutor.execute(() -> future.completeExceptionally(cause));
    }
}
