package io.wgfabric.protocol.internal.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Turns a disk that hangs into one that fails. An agent survives failed writes, but a thread that is blocked in one
 * would apply no further revocation. Writes run one at a time on another thread. Thread-safe.
 */
final class BoundedDiskWriter {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A pool would keep threads after an embedded peer is closed, and a thread costs less than the sync of a write. */
    private static final Executor THREADS =
            task -> Thread.ofPlatform().daemon().name("fabric-disk").start(task);

    interface Write {
        void run() throws IOException;
    }

    private final Duration timeout;
    private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

    BoundedDiskWriter(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * Runs a write and waits for it. One that times out may still complete. Until then, further writes fail at once, so
     * that it cannot overwrite a later one.
     */
    synchronized void run(Path file, Write write) throws IOException {
        if (!latest.isDone()) {
            throw hangs(file);
        }
        latest = CompletableFuture.runAsync(
                () -> {
                    try {
                        write.run();
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                THREADS);
        try {
            latest.copy().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw e.getCause() instanceof TimeoutException ? hangs(file) : new IOException(e.getCause());
        }
    }

    private static IOException hangs(Path file) {
        return new IOException("cannot write " + file + ": the disk does not respond; check it");
    }
}
