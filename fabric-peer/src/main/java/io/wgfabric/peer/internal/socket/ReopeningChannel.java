package io.wgfabric.peer.internal.socket;

import io.wgfabric.peer.internal.netstack.Deadline;
import io.wgfabric.peer.internal.netstack.HelperChannel;
import io.wgfabric.peer.internal.netstack.Netstack;
import java.io.Closeable;
import java.io.IOException;
import java.net.SocketException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** The channel of a bound port, which is opened again after the helper has restarted. Thread-safe. */
final class ReopeningChannel implements Closeable {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    interface Opener {
        HelperChannel open() throws IOException;
    }

    interface FrameReader<T> {
        T read(HelperChannel channel) throws IOException;
    }

    private final Netstack netstack;
    private final Opener opener;
    private final Lock readLock = new ReentrantLock();
    private @Nullable HelperChannel channel;
    private boolean closed;

    ReopeningChannel(Netstack netstack, Opener opener) {
        this.netstack = netstack;
        this.opener = opener;
    }

    synchronized HelperChannel get() throws IOException {
        requireOpen();
        if (channel == null || !channel.isOpen()) {
            channel = opener.open();
        }
        return channel;
    }

    /** Hands the current channel over to a reader, so that the next call opens another. */
    synchronized void detach() {
        channel = null;
    }

    /** Waits for a frame, across restarts of the helper, and lets the reader consume it. */
    <T> T read(Deadline deadline, FrameReader<T> reader) throws IOException {
        deadline.await(readLock::tryLock);
        try {
            while (true) {
                try {
                    HelperChannel current = get();
                    current.awaitFrame(deadline);
                    return reader.read(current);
                } catch (SocketException e) {
                    discard();
                    requireOpen();
                    deadline.await((remaining, unit) -> {
                        TimeUnit.NANOSECONDS.sleep(Math.min(unit.toNanos(remaining), RETRY_NANOS));
                        return remaining > 0;
                    });
                }
            }
        } finally {
            readLock.unlock();
        }
    }

    private synchronized void requireOpen() throws SocketException {
        if (closed) {
            throw new SocketException("Socket closed");
        }
        netstack.requireOpen();
    }

    private synchronized void discard() {
        if (channel != null) {
            channel.abort();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        discard();
    }
}
