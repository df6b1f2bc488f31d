package io.wgfabric.manager.internal.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends frames to a node in the body of a long-lived HTTP response. Frames queue while a write is in progress. Once the
 * queue is long, it accepts frames only from senders that have little in it, so that a bulk transfer cannot starve the
 * node's other peers. Confined to the relay's event loop.
 */
final class HttpDownlink implements RelayDownlink {
    /** The queue length up to which any sender's frames are accepted. */
    static final int SHARED_QUEUE_BYTES = 512 << 10;

    /** What each sender may have in the queue beyond that. */
    static final int RESERVED_BYTES_PER_SENDER = 16 << 10;

    static final int MAX_QUEUE_BYTES = 2 * SHARED_QUEUE_BYTES;

    /** The memory that all queues of a relay share. Once it is used up, each queue holds one sender's reserve. */
    static final class QueueBudget {
        private long availableBytes = Runtime.getRuntime().maxMemory() / 16;
    }

    private final RestResponse.StreamOutput output;
    private final Executor loop;
    private final QueueBudget budget;
    private final Consumer<HttpDownlink> onEnd;
    private final Map<Long, Integer> queuedBySender = new HashMap<>();
    private ByteBuf queue = Unpooled.buffer(0);
    private boolean writing;
    private boolean closing;
    private boolean ended;

    HttpDownlink(RestResponse.StreamOutput output, Executor loop, QueueBudget budget, Consumer<HttpDownlink> onEnd) {
        this.output = output;
        this.loop = loop;
        this.budget = budget;
        this.onEnd = onEnd;
    }

    /** Sends the response headers. The node uses the relay once it has them. */
    void start() {
        // An empty frame, because some servers hold the headers back until there is content.
        queue.writeShort(0);
        budget.availableBytes -= RelayFrame.LENGTH_BYTES;
        scheduleWrite();
    }

    @Override
    public boolean send(InterfaceSlot slot, long source, ByteBuf payload) {
        int bytes = RelayFrame.LENGTH_BYTES + RelayFrame.size(payload);
        if (closing
                || ended
                || !hasRoom(queuedBySender.getOrDefault(source, 0) + bytes, queue.readableBytes() + bytes)) {
            return false;
        }
        queuedBySender.merge(source, bytes, Integer::sum);
        budget.availableBytes -= bytes;
        RelayFrame.writeDelimited(queue, slot, source, payload);
        scheduleWrite();
        return true;
    }

    private boolean hasRoom(int senderBytes, int totalBytes) {
        if (budget.availableBytes <= 0) {
            return totalBytes <= RESERVED_BYTES_PER_SENDER;
        }
        return totalBytes <= (senderBytes <= RESERVED_BYTES_PER_SENDER ? MAX_QUEUE_BYTES : SHARED_QUEUE_BYTES);
    }

    /** Writes after the loop has handled its pending input, so that a burst becomes one write. */
    private void scheduleWrite() {
        if (!writing) {
            writing = true;
            loop.execute(this::write);
        }
    }

    private void write() {
        if (ended) {
            return;
        }
        ByteBuffer bytes = queue.nioBuffer();
        int length = bytes.remaining();
        boolean last = closing;
        queue = Unpooled.buffer(0);
        queuedBySender.clear();
        output.write(bytes, last, failure -> loop.execute(() -> onWritten(length, last, failure)));
    }

    private void onWritten(int length, boolean last, @Nullable Throwable failure) {
        budget.availableBytes += length;
        writing = false;
        if (last || failure != null) {
            end(failure);
        } else if (closing || queue.isReadable()) {
            scheduleWrite();
        }
    }

    /** Ends the response after the frames in the queue. */
    void close() {
        closing = true;
        scheduleWrite();
    }

    /** Ends the response, and aborts it if there is a failure. Idempotent. */
    void end(@Nullable Throwable failure) {
        if (!ended) {
            ended = true;
            budget.availableBytes += queue.readableBytes();
            queue = Unpooled.EMPTY_BUFFER;
            output.end(failure);
            onEnd.accept(this);
        }
    }
}
