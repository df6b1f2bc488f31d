package io.wgfabric.manager.internal.configs;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The server side of the long-lived HTTP response that streams netmap updates to one node. It holds at most one unsent
 * update and one other unsent message; a new one replaces it. What to send is computed when the client is ready, so a
 * slow client uses no extra memory and catches up in as few messages as possible. Non-blocking, with at most one write
 * in progress. Thread-safe.
 */
public final class NetmapStream {
    /** The maximum number of bytes per write. Small writes reveal whether a slow client is still reading. */
    private static final int CHUNK_BYTES = 64 << 10;

    private static final byte[] KEEPALIVE = (NetmapStreamClient.KEEPALIVE + "\n").getBytes(StandardCharsets.US_ASCII);

    private final NodeId node;
    private final Instant expires;
    private final int caGeneration;
    private final RestResponse.StreamOutput output;
    private final Executor writers;
    private final LongConsumer onUpdateSent;
    private final Consumer<NetmapStream> onEnd;

    private @Nullable NetmapUpdate lastUpdate;

    private @Nullable NetmapUpdate pendingUpdate;

    /** The publication time of the oldest unsent netmap change. Null if all changes have been sent. */
    private @Nullable Long pendingSinceNanos;

    /** When the netmap update in flight was published. For a batch, this is the earliest time. Null if idle. */
    private @Nullable Long sendingSinceNanos;

    private volatile NetmapUpdate.WatchPosition position;

    /** The update at that position; null while the node has a netmap that is unknown here. */
    private volatile @Nullable NetmapUpdate received;

    private @Nullable ByteBuffer pendingLine;

    private @Nullable ByteBuffer current;
    private boolean finalLineQueued;
    private boolean writing;
    private boolean ended;
    private long progressNanos = System.nanoTime();

    /**
     * Opens a watch stream to a node.
     *
     * @param expires when the client certificate expires
     * @param caGeneration the generation of the CA that issued the certificate
     * @param onUpdateSent receives the nanoseconds from publishing an update until it was fully sent
     * @param onEnd called once when the stream ends, for any reason
     */
    public NetmapStream(
            NodeId node,
            NetmapUpdate.WatchPosition position,
            Instant expires,
            int caGeneration,
            RestResponse.StreamOutput output,
            Executor writers,
            LongConsumer onUpdateSent,
            Consumer<NetmapStream> onEnd) {
        this.node = node;
        this.position = position;
        this.expires = expires;
        this.caGeneration = caGeneration;
        this.output = output;
        current = ByteBuffer.wrap(KEEPALIVE).asReadOnlyBuffer();
        this.writers = writers;
        this.onUpdateSent = onUpdateSent;
        this.onEnd = onEnd;
    }

    public NodeId node() {
        return node;
    }

    public boolean isExpired(Instant now) {
        return now.isAfter(expires);
    }

    public boolean isFromRetiredCa(int oldestGeneration) {
        return caGeneration < oldestGeneration;
    }

    /** Returns the netmap version that the node will have once all queued updates arrive. */
    public NetmapUpdate.WatchPosition position() {
        return position;
    }

    /** Sends the node the netmap changes that it has not received yet. */
    public void publish(NetmapUpdate update) {
        synchronized (this) {
            if (ended || finalLineQueued || update == lastUpdate) {
                return;
            }

            lastUpdate = update;
            pendingSinceNanos = pendingSinceNanos == null ? (Long) System.nanoTime() : pendingSinceNanos;
            pendingUpdate = update;
            if (!tryStartWriting()) {
                return;
            }
        }
        writers.execute(this::writeNext);
    }

    /** Discards any unsent netmap update. Called when the node is no longer allowed to see it. */
    public synchronized void retract() {
        pendingUpdate = null;
        pendingSinceNanos = null;
        lastUpdate = null;
    }

    public synchronized @Nullable NetmapUpdate lastUpdate() {
        return lastUpdate;
    }

    /** Sends the stream's first line, a keepalive, unless an update has already caused that. */
    public void start() {
        synchronized (this) {
            if (ended || !tryStartWriting()) {
                return;
            }
        }
        writers.execute(this::writeNext);
    }

    /** Queues a JSON line for the client, replacing any unsent one. */
    public void offer(byte[] line) {
        put(line, false);
    }

    /** Queues the final line, after which the stream ends. */
    public void finish(byte[] line) {
        put(line, true);
    }

    private void put(byte[] line, boolean last) {
        synchronized (this) {
            if (ended || finalLineQueued) {
                return;
            }
            pendingLine = ByteBuffer.wrap(line).asReadOnlyBuffer();
            finalLineQueued = last;
            if (last) {
                pendingUpdate = null;
            }
            if (!tryStartWriting()) {
                return;
            }
        }
        writers.execute(this::writeNext);
    }

    /**
     * Tries to become the only writer of this stream. Returns false if a write is already in progress. The caller must
     * hold the lock and, if the result is true, start the write loop.
     */
    private boolean tryStartWriting() {
        if (writing) {
            return false;
        }
        writing = true;
        progressNanos = System.nanoTime();
        return true;
    }

    /** Queues a keepalive line if nothing has been written for the interval. */
    public void keepAlive(long now, Duration interval) {
        synchronized (this) {
            if (writing || now - progressNanos < interval.toNanos()) {
                return;
            }
        }
        offer(KEEPALIVE);
    }

    /** Returns whether a write has made no progress for the given time. */
    public synchronized boolean isStalled(long nanos) {
        return writing && !ended && System.nanoTime() - progressNanos >= nanos;
    }

    private void writeNext() {
        ByteBuffer line = nextBuffer();
        if (line == null) {
            return;
        }
        ByteBuffer chunk;
        boolean last;
        synchronized (this) {
            chunk = line.slice(line.position(), Math.min(CHUNK_BYTES, line.remaining()));
            line.position(line.position() + chunk.remaining());
            last = finalLineQueued && pendingLine == null && !line.hasRemaining();
        }
        output.write(chunk, last, failure -> {
            if (failure == null) {
                onWritten(last);
            } else {
                end(failure);
            }
        });
    }

    /**
     * Returns the next bytes to write to the stream. They are the rest of the current line, or else the next line. Null
     * if there is nothing to write.
     */
    private @Nullable ByteBuffer nextBuffer() {
        while (true) {
            NetmapUpdate update;
            synchronized (this) {
                if (ended || (current != null && current.hasRemaining())) {
                    return current;
                }
                update = pendingUpdate;
                current = pendingLine;
                pendingLine = null;
                if (current != null || update == null) {
                    writing = current != null;
                    return current;
                }
            }
            // Runs outside the lock because it may have to encode a full netmap.
            NetmapUpdate.EncodedUpdate encoded = update.encodeAfter(position, received);
            synchronized (this) {
                if (ended) {
                    return null;
                }
                if (encoded == null && pendingUpdate == update) {
                    received = update.position().version().equals(position.version()) ? update : received;
                    pendingUpdate = null;
                    pendingSinceNanos = null;
                } else if (encoded != null && pendingUpdate != null) {
                    position = encoded.position();
                    received = update;
                    sendingSinceNanos = pendingSinceNanos;
                    pendingSinceNanos = null;
                    current = ByteBuffer.wrap(encoded.bytes()).asReadOnlyBuffer();
                    return current;
                }
            }
        }
    }

    private void onWritten(boolean last) {
        Long since = null;
        long now = System.nanoTime();
        synchronized (this) {
            progressNanos = now;
            if (current == null || !current.hasRemaining()) {
                since = sendingSinceNanos;
                sendingSinceNanos = null;
            }
        }
        if (since != null) {
            onUpdateSent.accept(now - since);
        }
        if (last) {
            if (markEnded()) {
                output.end(null);
            }
        } else {
            writers.execute(this::writeNext);
        }
    }

    /** Aborts the stream because the client disconnected or stopped reading. */
    public void end(Throwable cause) {
        if (markEnded()) {
            output.end(cause);
        }
    }

    public void drop(String reason) {
        end(new IOException(reason));
    }

    public synchronized boolean isEnded() {
        return ended;
    }

    private boolean markEnded() {
        synchronized (this) {
            if (ended) {
                return false;
            }
            ended = true;
            pendingUpdate = null;
            pendingLine = null;
            current = null;
        }
        onEnd.accept(this);
        return true;
    }
}
