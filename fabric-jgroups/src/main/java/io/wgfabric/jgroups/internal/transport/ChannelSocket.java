package io.wgfabric.jgroups.internal.transport;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * One end of a connection over a {@link ChannelNetwork}. It implements the part of {@link Socket} that a layered {@link
 * javax.net.ssl.SSLSocket} uses, and has no file descriptor. One thread may read while others write or close.
 */
final class ChannelSocket extends Socket {
    /** The limit on unread data. The channel's threads must not block, so exceeding it closes the connection. */
    private static final long MAX_UNREAD_BYTES = 32 << 20;

    private static final ByteBuffer END = ByteBuffer.allocate(0);

    private final SocketAddress peer;
    private final Consumer<ByteBuffer> sender;
    private final Runnable onClose;
    private final BlockingQueue<ByteBuffer> received = new LinkedBlockingQueue<>();
    private final AtomicLong unreadBytes = new AtomicLong();
    private ByteBuffer current = ByteBuffer.allocate(0);
    private volatile int timeoutMillis;
    private volatile boolean closed;

    ChannelSocket(SocketAddress peer, Consumer<ByteBuffer> sender, Runnable onClose) {
        this.peer = peer;
        this.sender = sender;
        this.onClose = onClose;
    }

    void receive(byte[] bytes) {
        if (unreadBytes.addAndGet(bytes.length) > MAX_UNREAD_BYTES) {
            close();
        } else if (bytes.length > 0) {
            received.add(ByteBuffer.wrap(bytes));
        }
    }

    void receiveEnd() {
        received.add(END);
    }

    @Override
    public InputStream getInputStream() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                if (!current.hasRemaining()) {
                    current = takeReceived();
                }
                if (!current.hasRemaining()) {
                    receiveEnd(); // for the next read
                    return -1;
                }
                int count = Math.min(length, current.remaining());
                current.get(buffer, offset, count);
                unreadBytes.addAndGet(-count);
                return count;
            }
        };
    }

    private ByteBuffer takeReceived() throws IOException {
        try {
            ByteBuffer next = received.poll(timeoutMillis == 0 ? Long.MAX_VALUE : timeoutMillis, TimeUnit.MILLISECONDS);
            if (next == null) {
                throw new SocketTimeoutException("read timed out");
            }
            return next;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /** TLS writes one record of about 16 KiB at a time, so a message needs no fragmentation even over UDP. */
    @Override
    public OutputStream getOutputStream() {
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] buffer, int offset, int length) throws IOException {
                if (closed) {
                    throw new SocketException("the connection is closed");
                }
                sender.accept(ByteBuffer.wrap(buffer, offset, length));
            }
        };
    }

    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // the fields are volatile
    public void close() {
        closed = true;
        received.clear();
        receiveEnd();
        onClose.run();
    }

    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized")
    public void setSoTimeout(int millis) {
        timeoutMillis = millis;
    }

    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized")
    public int getSoTimeout() {
        return timeoutMillis;
    }

    @Override
    public SocketAddress getRemoteSocketAddress() {
        return peer;
    }

    @Override
    public boolean isConnected() {
        return true;
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public int getSoLinger() {
        return -1;
    }

    @Override
    public void setTcpNoDelay(boolean enabled) {}

    @Override
    public void shutdownInput() {}

    @Override
    public void shutdownOutput() {}
}
