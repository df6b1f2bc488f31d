package io.wgfabric.raft.node;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks linearizable reads and membership changes that await the Raft leader's response. Also passes other members'
 * requests to the local Raft core. Thread-safe.
 */
final class PendingRaftQueries {
    private static final long RETRY_NANOS = 50_000_000;
    private static final long READ_RETRY_NANOS = 250_000_000;
    private static final long CHANGE_RETRY_NANOS = 4 * RETRY_NANOS;

    /**
     * The destination for the result of a read or membership change. It consists of the requesting member and its
     * request ID. Used as the token in Raft core events.
     */
    record ReplyAddress(String member, long requestId) {}

    private final String self;
    private final int maxPending;
    private final FrameSender network;
    private final RaftEventQueue mailbox;
    private final Executor callbackExecutor;
    private final LongSupplier nanoClock;
    private final AtomicLong requestIds;
    private final Map<Long, PendingRaftQuery> pending = new ConcurrentHashMap<>();
    private volatile @Nullable String leader;
    private volatile long appliedIndex;

    /** Creates a request tracker. Request IDs start after {@code initialId}, which must differ on every restart. */
    PendingRaftQueries(
            String self,
            long initialId,
            int maxPending,
            FrameSender network,
            RaftEventQueue mailbox,
            Executor callbackExecutor,
            LongSupplier nanoClock) {
        this.self = self;
        this.requestIds = new AtomicLong(initialId);
        this.maxPending = maxPending;
        this.network = network;
        this.mailbox = mailbox;
        this.callbackExecutor = callbackExecutor;
        this.nanoClock = nanoClock;
    }

    /**
     * Sends a read or membership change to the leader. Throws {@link ReplicatedLogException} if too many are pending.
     */
    PendingRaftQuery submit(PendingRaftQuery.Kind kind, String member, Duration timeout) {
        if (pending.size() >= maxPending) {
            throw new ReplicatedLogException(
                    Outcome.NOT_APPLIED, "too many pending reads (limit " + maxPending + "); retry later");
        }
        long now = nanoClock.getAsLong();
        PendingRaftQuery query =
                new PendingRaftQuery(requestIds.incrementAndGet(), kind, member, now + timeout.toNanos());
        pending.put(query.requestId, query);
        send(query, now);
        return query;
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    private void send(PendingRaftQuery query, long now) {
        String to = leader;
        if (to == null) {
            query.nextAttemptNanos = now;
            return;
        }
        query.nextAttemptNanos =
                now + (query.kind == PendingRaftQuery.Kind.READ ? READ_RETRY_NANOS : CHANGE_RETRY_NANOS);
        RaftFrame.QueryRequest request = new RaftFrame.QueryRequest(query.requestId, query.kind, query.member);
        boolean sent = to.equals(self) ? handleRequest(self, request) : network.send(to, request);
        if (sent) {
            query.sent = true;
        }
    }

    /** Queues a request for this member's {@code RaftCore}. Returns false if the mailbox is full. */
    boolean handleRequest(String from, RaftFrame.QueryRequest request) {
        ReplyAddress token = new ReplyAddress(from, request.requestId());
        RaftEvent event = switch (request.kind()) {
            case READ -> new RaftEvent.ReadIndexRequest(from, token);
            case ADD_VOTER -> new RaftEvent.MembershipChange(request.member(), true, token);
            case REMOVE_VOTER -> new RaftEvent.MembershipChange(request.member(), false, token);
        };
        return mailbox.offer(event);
    }

    /** Sends the result of a read or membership change to the member that requested it. */
    void onResult(RaftStepOutput.QueryResult result) {
        if (!(result.token() instanceof ReplyAddress requester)) {
            return;
        }
        if (result.rejectReason() == RejectReason.IS_LEADER) {
            mailbox.offer(new RaftEvent.TransferLeadership(null)); // the new leader will remove this member
        }
        RaftFrame.QueryResponse response =
                new RaftFrame.QueryResponse(requester.requestId(), result.rejectReason(), result.index());
        if (requester.member().equals(self)) {
            handleResponse(response);
        } else {
            network.send(requester.member(), response);
        }
    }

    void handleResponse(RaftFrame.QueryResponse response) {
        PendingRaftQuery query = pending.get(response.requestId());
        if (query == null) {
            return;
        }
        RejectReason reason = response.rejectReason();
        if (reason == null) {
            query.index = response.index();
            completeIfApplied(query);
        } else if (reason == RejectReason.LAST_VOTER) {
            fail(query, new ReplicatedLogException(Outcome.NOT_APPLIED, "cannot remove the last voter"));
        } else {
            query.lastRejection = reason.name();
            query.nextAttemptNanos = Math.min(query.nextAttemptNanos, nanoClock.getAsLong() + RETRY_NANOS);
        }
    }

    private void completeIfApplied(PendingRaftQuery query) {
        long index = query.index;
        if (index >= 0 && appliedIndex >= index && pending.remove(query.requestId) != null) {
            callbackExecutor.execute(() -> query.future.complete(null));
        }
    }

    /** Called on the apply thread when all entries up to this index have been applied. */
    void onAppliedUpTo(long index) {
        appliedIndex = index;
        pending.values().forEach(this::completeIfApplied);
    }

    void onLeaderChanged(@Nullable String newLeader) {
        leader = newLeader;
        long now = nanoClock.getAsLong();
        for (PendingRaftQuery query : pending.values()) {
            if (query.index < 0) {
                send(query, now);
            }
        }
    }

    /** Checks the timers of pending requests to the leader. Fails expired requests and resends those that are due. */
    void tick(long now) {
        for (PendingRaftQuery query : pending.values()) {
            if (query.deadlineNanos - now <= 0) {
                expire(query);
            } else if (query.index < 0 && query.nextAttemptNanos - now <= 0) {
                send(query, now);
            }
        }
    }

    private void expire(PendingRaftQuery query) {
        String lastRejection = query.lastRejection;
        String failure = query.kind == PendingRaftQuery.Kind.READ
                ? "read was not confirmed by a quorum"
                : "membership change did not complete";
        String message =
                failure + " within the timeout" + (lastRejection == null ? "" : "; last rejection: " + lastRejection);
        fail(query, new ReplicatedLogException(query.hasNoEffect() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN, message));
    }

    void rejectIfNoEffect(ReplicatedLogException cause) {
        for (PendingRaftQuery query : pending.values()) {
            if (query.index < 0 && query.hasNoEffect()) {
                fail(query, cause);
            }
        }
    }

    void stop(Supplier<ReplicatedLogException> cause) {
        pending.values().forEach(query -> fail(query, cause.get()));
    }

    void fail(PendingRaftQuery query, ReplicatedLogException cause) {
        if (pending.remove(query.requestId) != null) {
            callbackExecutor.execute(() -> query.future.completeExceptionally(cause));
        }
    }
}
