package io.wgfabric.peer.internal.netstack;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One connection to the helper. It carries length-prefixed frames, as described in the helper's {@code main.go}. One
 * thread may read at a time; the other methods are thread-safe.
 */
public final class HelperChannel implements Closeable {
    private static final Logger LOGGER = System.getLogger(HelperChannel.class.getName());
    private static final int MAX_FRAME_BYTES = 64 << 20;
    private static final int BUFFER_BYTES = 4 << 10;

    /** The helper has rejected a request. */
    static final class RequestFailedException extends SocketException {
        private static final long serialVersionUID = 1L;

        RequestFailedException(String message) {
            super(message);
        }
    }

    private final SocketChannel channel;
    private final SelectionKey key;
    private final Semaphore readable = new Semaphore(0);
    private final Semaphore writable = new Semaphore(0);
    private final Lock writeLock = new ReentrantLock();
    private final ByteBuffer input = ByteBuffer.allocate(BUFFER_BYTES).limit(0);

    /** The unread bytes of the current frame. */
    private int frameRemaining;

    private boolean ended;

    /** Wakes the thread that waits for this channel among others. */
    private volatile @Nullable Semaphore watcher;

    HelperChannel(SocketChannel channel, SelectionKey key) {
        this.channel = channel;
        this.key = key;
    }

    /** Sends one frame. A failure resets the connection if a part has been sent. */
    public void send(ByteBuffer frame, Deadline deadline) throws IOException {
        ByteBuffer[] parts = {ByteBuffer.allocate(Integer.BYTES).putInt(0, frame.remaining()), frame};
        writeLock.lock();
        try {
            channel.write(parts);
            while (parts[0].hasRemaining() || frame.hasRemaining()) {
                await(SelectionKey.OP_WRITE, writable, deadline);
                channel.write(parts);
            }
        } catch (InterruptedIOException e) {
            close();
            throw e;
        } catch (IOException e) {
            throw disconnected(e);
        } finally {
            writeLock.unlock();
        }
    }

    /** Waits for the start of the next frame. The channel remains usable after a timeout. */
    public void awaitFrame(Deadline deadline) throws IOException {
        while (input.remaining() < Integer.BYTES) {
            fill(deadline);
        }
    }

    /** Waits until one of the channels has input or has failed, and returns it. All remain usable after a timeout. */
    static HelperChannel awaitAny(Collection<HelperChannel> channels, Deadline deadline) throws InterruptedIOException {
        var ready = new Semaphore(0);
        try {
            while (true) {
                for (HelperChannel channel : channels) {
                    if (!channel.watchUnlessReadable(ready)) {
                        return channel;
                    }
                }
                deadline.await(ready::tryAcquire);
            }
        } finally {
            channels.forEach(channel -> channel.watcher = null);
        }
    }

    /** Returns false if a read would not block. */
    private boolean watchUnlessReadable(Semaphore ready) {
        watcher = ready;
        try {
            if (readNow(input.compact()) < 0 || input.position() > 0) {
                return false;
            }
            watch(SelectionKey.OP_READ);
            return true;
        } catch (IOException e) {
            // The next read reports it.
            return false;
        } finally {
            input.flip();
        }
    }

    /** Reads a whole frame. A failure closes the channel. */
    public ByteBuffer receive(Deadline deadline) throws IOException {
        try {
            startFrame(deadline);
            ByteBuffer frame = ByteBuffer.allocate(frameRemaining);
            while (frame.hasRemaining()) {
                transfer(frame, deadline);
            }
            return frame.flip();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Reads the status of the request and returns its result. A failure closes the channel. */
    public ByteBuffer receiveResult(Deadline deadline) throws IOException {
        ByteBuffer status = receive(deadline);
        if (status.hasRemaining()) {
            close();
            throw new RequestFailedException(
                    StandardCharsets.UTF_8.decode(status).toString());
        }
        return receive(deadline);
    }

    /** Reads the frames as a stream that an empty frame ends. The channel remains usable after a timeout. */
    public int read(ByteBuffer destination, Deadline deadline) throws IOException {
        if (frameRemaining == 0 && !ended) {
            startFrame(deadline);
            ended = frameRemaining == 0;
        }
        return ended ? -1 : transfer(destination, deadline);
    }

    /** Returns the number of bytes that {@link #read} can return without waiting for the network. */
    public int available() throws IOException {
        if (ended) {
            return 0;
        }
        try {
            var unused = readNow(input.compact());
        } finally {
            input.flip();
        }
        int count = frameRemaining;
        for (int header = input.position() + count; header + Integer.BYTES <= input.limit(); ) {
            int length = input.getInt(header);
            count += length;
            header += Integer.BYTES + length;
        }
        return count;
    }

    private void startFrame(Deadline deadline) throws IOException {
        awaitFrame(deadline);
        frameRemaining = input.getInt();
        if (frameRemaining < 0 || frameRemaining > MAX_FRAME_BYTES) {
            close();
            throw new SocketException("the network helper sent an invalid frame");
        }
    }

    private int transfer(ByteBuffer destination, Deadline deadline) throws IOException {
        int count = Math.min(destination.remaining(), frameRemaining);
        if (!input.hasRemaining() && count < BUFFER_BYTES) {
            fill(deadline);
        }
        if (input.hasRemaining()) {
            count = Math.min(count, input.remaining());
            destination.put(destination.position(), input, input.position(), count);
            input.position(input.position() + count);
        } else {
            count = readBlocking(destination.slice(destination.position(), count), deadline);
        }
        destination.position(destination.position() + count);
        frameRemaining -= count;
        return count;
    }

    private void fill(Deadline deadline) throws IOException {
        try {
            var unused = readBlocking(input.compact(), deadline);
        } finally {
            input.flip();
        }
    }

    private int readBlocking(ByteBuffer buffer, Deadline deadline) throws IOException {
        int count = readNow(buffer);
        while (count == 0) {
            await(SelectionKey.OP_READ, readable, deadline);
            count = readNow(buffer);
        }
        if (count < 0) {
            throw disconnected(null);
        }
        return count;
    }

    private int readNow(ByteBuffer buffer) throws IOException {
        try {
            return channel.read(buffer);
        } catch (IOException e) {
            throw disconnected(e);
        }
    }

    private void await(int operation, Semaphore ready, Deadline deadline) throws IOException {
        watch(operation);
        deadline.await(ready::tryAcquire);
    }

    private void watch(int operation) throws SocketException {
        try {
            key.interestOpsOr(operation);
            key.selector().wakeup();
        } catch (CancelledKeyException | ClosedSelectorException e) {
            throw disconnected(e);
        }
    }

    private void wakeReader() {
        readable.release();
        Optional.ofNullable(watcher).ifPresent(Semaphore::release);
    }

    /** Called by the poller. */
    void onReady() {
        try {
            key.interestOpsAnd(~key.readyOps());
            if (key.isReadable()) {
                wakeReader();
            }
            if (key.isWritable()) {
                writable.release();
            }
        } catch (CancelledKeyException e) {
            // Closing has woken the waiting threads.
        }
    }

    private SocketException disconnected(@Nullable Exception cause) {
        var failure = new SocketException(
                channel.isOpen() ? "Connection reset" : "Socket closed, or the network helper has stopped");
        failure.initCause(cause);
        return failure;
    }

    /** Ends the frames of a request for an unframed connection, and gives up the socket, in blocking mode. */
    SocketChannel detach() throws IOException {
        try {
            send(ByteBuffer.allocate(0), Deadline.NONE);
            key.cancel();
            key.selector().wakeup();
            channel.configureBlocking(true);
            return channel;
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Makes reads fail, including a blocked one. */
    public void shutdownInput() throws IOException {
        channel.shutdownInput();
        readable.release();
    }

    public boolean isOpen() {
        return channel.isOpen();
    }

    /** Closes the channel within a frame, which makes the helper reset its TCP connection. */
    public void abort() {
        if (writeLock.tryLock()) {
            try {
                channel.write(ByteBuffer.allocate(1));
            } catch (IOException e) {
                LOGGER.log(Level.TRACE, "The connection is already closed", e);
            } finally {
                close();
                writeLock.unlock();
            }
        } else {
            close();
        }
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Failed to close a connection to the helper", e);
        }
        // The selector releases the file descriptor.
        key.selector().wakeup();
        wakeReader();
        writable.release();
    }
}
