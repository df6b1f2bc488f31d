package io.wgfabric.peer.internal.proxy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A buffered TCP socket. Unless it is {@linkplain #finish finished}, it ends with a reset, so that a failure never looks
 * like the end of the data. One thread may read while others write or close.
 */
final class Connection implements Closeable {
    private static final Semaphore LARGE_BUFFERS = new Semaphore(ProxyLimits.MAX_LARGE_BUFFERS);
    private static final Semaphore SHARED_BYTES = new Semaphore(ProxyLimits.SHARED_BYTES);

    private final Socket socket;
    private final Runnable onActivity;
    private final Lock writeLock = new ReentrantLock(true);
    private volatile boolean writeFailed;
    private ByteBuf input =
            Unpooled.wrappedBuffer(new byte[ProxyLimits.SMALL_BUFFER_BYTES]).clear();
    private boolean hasLargeBuffer;
    private int reservedBytes;
    private boolean closed;

    Connection(Socket socket, Runnable onActivity) throws IOException {
        this.socket = socket;
        this.onActivity = onActivity;
        socket.setSoLinger(true, 0);
        socket.setTcpNoDelay(true);
        socket.setKeepAlive(true);
    }

    Socket socket() {
        return socket;
    }

    /** Waits for data, and returns the buffer from which to consume it. It is empty at the end of the stream. */
    ByteBuf input() throws IOException {
        if (!input.isReadable()) {
            if (!input.isWritable()) {
                growBuffer();
            }
            if (input.clear().writeBytes(socket.getInputStream(), input.capacity()) < 0) {
                requireNoReset();
            }
            onActivity.run();
        }
        return input;
    }

    /** Returns whether data or the end of the stream has arrived in time. Later reads have no timeout. */
    boolean awaitInput(long timeoutMillis) throws IOException {
        socket.setSoTimeout(Math.toIntExact(timeoutMillis));
        try {
            var unused = input();
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        } finally {
            socket.setSoTimeout(0);
        }
    }

    private synchronized void growBuffer() {
        if (!closed && !hasLargeBuffer && LARGE_BUFFERS.tryAcquire()) {
            hasLargeBuffer = true;
            input = Unpooled.wrappedBuffer(new byte[ProxyLimits.LARGE_BUFFER_BYTES]);
        }
    }

    /**
     * The kernel reports a reset only once. If a writer gets it, the reader sees a normal end of the stream. A write that
     * stays blocked has not failed.
     */
    private void requireNoReset() throws IOException {
        try {
            if (writeLock.tryLock(1, TimeUnit.SECONDS)) {
                writeLock.unlock();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        if (writeFailed) {
            throw new SocketException("Connection reset");
        }
    }

    void write(ByteBuf data) throws IOException {
        writeLock.lock();
        try {
            data.readBytes(socket.getOutputStream(), data.readableBytes());
        } catch (IOException e) {
            writeFailed = true;
            throw e;
        } finally {
            writeLock.unlock();
        }
    }

    /** Copies the rest of the stream, including its end. */
    void transferTo(Connection destination) throws IOException {
        socket.setSoTimeout(0);
        while (input().isReadable()) {
            destination.write(input);
        }
        destination.socket.shutdownOutput();
    }

    /** Discards the rest of the stream. */
    void drain(int timeoutMillis) throws IOException {
        socket.setSoTimeout(timeoutMillis);
        while (input().isReadable()) {
            input.clear();
        }
    }

    /** Ends the output and waits for the other side. Closing with unread input could discard the last message. */
    void shutdownAndDrain() throws IOException {
        socket.shutdownOutput();
        drain(ProxyLimits.REQUEST_TIMEOUT_MILLIS);
    }

    /** Raises this connection's part of the shared memory to a total, which it keeps until it is closed. */
    synchronized void reserve(int totalBytes) throws IOException {
        if (totalBytes > reservedBytes) {
            if (closed || !SHARED_BYTES.tryAcquire(totalBytes - reservedBytes)) {
                throw new IOException("the proxy is out of buffer memory; raise -Xmx");
            }
            reservedBytes = totalBytes;
        }
    }

    /** Closes the connection normally, so that the written data is still delivered. */
    synchronized void finish() {
        if (!closed) {
            SocketTask.runQuietly(() -> socket.setSoLinger(false, 0));
            close();
        }
    }

    /** Resets the connection, unless it is finished. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            SocketTask.runQuietly(socket::close);
            LARGE_BUFFERS.release(hasLargeBuffer ? 1 : 0);
            SHARED_BYTES.release(reservedBytes);
        }
    }
}
