package io.wgfabric.jgroups.stack;

import io.wgfabric.jgroups.raft.RaftEvent;
import io.wgfabric.jgroups.raft.RaftMessage;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bounded queue of events for the raft thread. Commands leave room for messages, which keep the cluster alive.
 * While too much waits to be applied, nothing comes in that would add to it: a leader takes no commands, and a follower
 * loses entries, which it gets again. Heartbeats pass.
 */
public final class Mailbox {
    private static final int CAPACITY = 1 << 15;
    private static final int BATCH = 1024;

    private final BlockingQueue<RaftEvent> queue;
    private final int roomForMessages;
    private volatile BooleanSupplier behind = () -> false;

    public Mailbox() {
        this(CAPACITY);
    }

    public Mailbox(int capacity) {
        queue = new ArrayBlockingQueue<>(capacity);
        roomForMessages = capacity / 2;
    }

    /** Lets entries in only while this is false, from now on. */
    void heed(BooleanSupplier newBehind) {
        behind = newBehind;
    }

    /** Adds an event. Returns false when the queue is full; the event is dropped then. */
    public boolean offer(RaftEvent event) {
        boolean command = event instanceof RaftEvent.Proposal;
        if ((command || carriesEntries(event)) && behind.getAsBoolean()) {
            return false;
        }
        return !(command && queue.remainingCapacity() < roomForMessages) && queue.offer(event);
    }

    private static boolean carriesEntries(RaftEvent event) {
        return event instanceof RaftEvent.MessageReceived received
                && received.message() instanceof RaftMessage.AppendRequest request
                && !request.entries().isEmpty();
    }

    /** Adds an event, and waits for room if there is none. */
    void put(RaftEvent event) throws InterruptedException {
        queue.put(event);
    }

    /** Takes the events that are there, up to a limit, and does not wait. */
    public void drainTo(List<RaftEvent> into) {
        queue.drainTo(into, BATCH);
    }

    /** Waits for an event, and takes all that are there, up to a limit. */
    void take(List<RaftEvent> into, long millis) throws InterruptedException {
        @Nullable RaftEvent first = queue.poll(millis, TimeUnit.MILLISECONDS);
        if (first != null) {
            into.add(first);
            queue.drainTo(into, BATCH - 1);
        }
    }
}
