package io.wgfabric.manager.http;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a response through a server whose writes block. A thread is needed only during a write, so a thousand streams
 * share a few. A write that must end is interrupted, which is the only way to stop one in the JDK's server.
 */
final class BlockingOutput implements Response.Output {
    private static final int THREADS = 64;
    private static final long WRITE_SECONDS = 60;
    private static final ThreadPoolExecutor WRITERS = writers();

    /** The server's side of one response. Its methods block, and are called one after the other. */
    interface Line {
        /** @param length of the body in bytes; -1 for a stream */
        OutputStream open(Response response, int length) throws IOException;

        void close();
    }

    private final Line line;
    private final Response response;
    private @Nullable OutputStream out;

    /** The writing and the end of the line are guarded by this object, as are the next two fields. */
    private boolean writing;

    private @Nullable Thread writer;
    private boolean ended;

    private BlockingOutput(Line line, Response response) {
        this.line = line;
        this.response = response;
    }

    /** The queue has at most one task for each request, and the server limits those. */
    private static ThreadPoolExecutor writers() {
        ThreadPoolExecutor writers =
                new ThreadPoolExecutor(THREADS, THREADS, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, "fabric-write");
                    thread.setDaemon(true);
                    return thread;
                });
        writers.allowCoreThreadTimeOut(true);
        return writers;
    }

    /** Sends a response and closes the line; returns at once. */
    static void send(Response response, Line line) {
        BlockingOutput output = new BlockingOutput(line, response);
        if (response.stream() == null) {
            output.write(ByteBuffer.wrap(response.body()), true, output::end);
        } else {
            response.stream().accept(output);
        }
    }

    @Override
    public void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> done) {
        synchronized (this) {
            if (ended) {
                return;
            }
            writing = true;
        }
        // The timeout is set on a copy: a future that is over before its task begins skips that task, which closes the
        // line.
        var unused = CompletableFuture.runAsync(() -> writeNow(bytes), WRITERS)
                .copy()
                .orTimeout(WRITE_SECONDS, TimeUnit.SECONDS)
                .whenComplete((sent, failure) -> done.accept(failure));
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
                out = line.open(response, response.stream() == null ? copy.length : -1);
            }
            if (copy.length > 0) {
                out.write(copy);
                out.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            if (leave()) {
                line.close();
            }
        }
    }

    /** Returns whether the response was ended during the write. */
    private synchronized boolean leave() {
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
            WRITERS.execute(line::close);
        }
    }
}
