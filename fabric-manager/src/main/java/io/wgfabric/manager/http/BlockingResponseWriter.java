package io.wgfabric.manager.http;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a response through an HTTP server with blocking I/O. A thread is held only during a write, so many streams
 * share a small pool. Anonymous clients have their own pool, because one that does not read holds a thread. Writes are
 * aborted by interruption, the only way to stop one in the JDK's HTTP server.
 */
final class BlockingResponseWriter implements RestResponse.StreamOutput {
    private static final int THREADS = 64;
    private static final long WRITE_TIMEOUT_SECONDS = 60;
    private static final ThreadPoolExecutor WRITERS = newWriterPool();
    private static final ThreadPoolExecutor ANONYMOUS_WRITERS = newWriterPool();

    /** The output channel for one HTTP response. Methods block and are called sequentially. */
    interface ResponseChannel {
        /** Starts the response, given the body length in bytes or -1 for a stream. */
        OutputStream open(RestResponse response, int length) throws IOException;

        void close();
    }

    /** The connection of one request. It selects the pool that writes the response. */
    static final class Client implements RestRequest.Connection {
        private volatile Executor pool = ANONYMOUS_WRITERS;

        @Override
        public void markAuthenticated(String id) {
            pool = WRITERS;
        }
    }

    private final Executor pool;
    private final ResponseChannel channel;
    private final RestResponse response;
    private @Nullable OutputStream out;

    /** Whether a write is pending. This field, the next two and closing the channel are guarded by {@code this}. */
    private boolean writing;

    private @Nullable Thread writer;
    private boolean ended;

    private BlockingResponseWriter(ResponseChannel channel, RestResponse response, Executor pool) {
        this.pool = pool;
        this.channel = channel;
        this.response = response;
    }

    /** Creates the thread pool that writes HTTP responses. The server's request limit bounds its queue. */
    private static ThreadPoolExecutor newWriterPool() {
        ThreadPoolExecutor writers = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().daemon().name("fabric-write").factory());
        writers.allowCoreThreadTimeOut(true);
        return writers;
    }

    /** Sends a response and closes the channel, asynchronously. */
    static void send(RestResponse response, ResponseChannel channel, Client client) {
        BlockingResponseWriter output = new BlockingResponseWriter(channel, response, client.pool);
        if (response.stream() == null) {
            output.write(ByteBuffer.wrap(response.body()), true, output::end);
        } else {
            response.stream().accept(output);
        }
    }

    @Override
    public void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> callback) {
        synchronized (this) {
            if (ended) {
                return;
            }
            writing = true;
        }
        // Set the timeout on a copy: a future that completes before its task starts skips the task, and the task is
        // what closes the channel.
        var unused = CompletableFuture.runAsync(() -> writeNow(bytes), pool)
                .copy()
                .orTimeout(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .whenComplete((sent, failure) -> callback.accept(failure));
    }

    private void writeNow(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        synchronized (this) {
            writer = Thread.currentThread();
            if (ended) {
                writer.interrupt();
            }
        }
        try {
            if (out == null) {
                out = channel.open(response, response.stream() == null ? copy.length : -1);
            }
            if (copy.length > 0) {
                out.write(copy);
                out.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            if (finishWrite()) {
                channel.close();
            }
        }
    }

    /** Marks the pending write as finished. Returns true if {@link #end} has been called. */
    private synchronized boolean finishWrite() {
        writer = null;
        writing = false;
        return ended;
    }

    @Override
    public synchronized void end(@Nullable Throwable failure) {
        ended = true;
        if (writer != null) {
            writer.interrupt();
        } else if (!writing) {
            pool.execute(channel::close);
        }
    }
}
