package io.wgfabric.raft.node;

import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftMessage;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bounded event queue of the Raft thread. Part of the capacity is reserved for protocol messages, which keep the
 * cluster alive. While the apply backlog is too large, a leader rejects proposals and a follower drops entries, which
 * are resent later. Heartbeats are still accepted.
 */
public final class RaftEventQueue {
    private static final int CAPACITY = 1 << 15;
    private static final int MAX_BATCH_SIZE = 1024;

    private final BlockingQueue<RaftEvent> queue;
    private final int reservedCapacity;
    private volatile BooleanSupplier backpressure = () -> false;

    public RaftEventQueue() {
        this(CAPACITY);
    }

    public RaftEventQueue(int capacity) {
        queue = new ArrayBlockingQueue<>(capacity);
        reservedCapacity = capacity / 2;
    }

    void setBackpressure(BooleanSupplier condition) {
        backpressure = condition;
    }

    /** Adds an event. Returns false and drops the event if the queue is full or backpressure applies. */
    public boolean offer(RaftEvent event) {
        boolean isProposal = event instanceof RaftEvent.Proposal;
        if ((isProposal || carriesEntries(event)) && backpressure.getAsBoolean()) {
            return false;
        }
        return !(isProposal && queue.remainingCapacity() < reservedCapacity) && queue.offer(event);
    }

    private static boolean carriesEntries(RaftEvent event) {
        return event instanceof RaftEvent.MessageReceived received
                && received.message() instanceof RaftMessage.AppendRequest request
                && !request.entries().isEmpty();
    }

    void put(RaftEvent event) throws InterruptedException {
        queue.put(event);
    }

    /** Removes up to one batch of queued events without waiting. */
    public void drainTo(List<RaftEvent> batch) {
        queue.drainTo(batch, MAX_BATCH_SIZE);
    }

    /** Waits for an event, then moves up to {@link #MAX_BATCH_SIZE} queued events into {@code batch}. */
    void take(List<RaftEvent> batch, long timeoutMillis) throws InterruptedException {
        @Nullable RaftEvent first = queue.poll(timeoutMillis, TimeUnit.MILLISECONDS);
        if (first != null) {
            batch.add(first);
            queue.drainTo(batch, MAX_BATCH_SIZE - 1);
        }
    }
}
