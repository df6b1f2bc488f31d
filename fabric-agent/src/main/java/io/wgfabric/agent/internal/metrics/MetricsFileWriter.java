package io.wgfabric.agent.internal.metrics;

import io.wgfabric.protocol.internal.storage.AtomicFiles;
import io.wgfabric.protocol.internal.storage.FileErrors;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Periodically and atomically rewrites a file for the textfile collector of the Prometheus node_exporter. Runs on its
 * own thread. A write failure is logged once and is not fatal.
 */
public final class MetricsFileWriter implements AutoCloseable {
    /** The write interval. Prometheus scrapes every 15 s or less often. */
    private static final long PERIOD_SECONDS = 10;

    private static final Logger LOGGER = System.getLogger(MetricsFileWriter.class.getName());

    private final Path file;
    private final Callable<String> content;
    private final ScheduledExecutorService executor;
    private boolean failed;
    private boolean closed;

    private MetricsFileWriter(Path file, Callable<String> content) {
        this.file = file;
        this.content = content;
        executor = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("fabric-metrics").factory());
    }

    /** Starts writing the metrics to the given file periodically. Calls {@code content} on its own thread. */
    public static MetricsFileWriter start(Path file, Callable<String> content) {
        MetricsFileWriter writer = new MetricsFileWriter(file, content);
        var unused = writer.executor.scheduleWithFixedDelay(writer::write, 0, PERIOD_SECONDS, TimeUnit.SECONDS);
        return writer;
    }

    private synchronized void write() {
        if (closed) {
            return;
        }
        try {
            AtomicFiles.writePublic(file, content.call());
            failed = false;
        } catch (Exception e) {
            if (!failed) {
                String message =
                        "Cannot write metrics to {0}; check that the directory exists and is writable. Retrying: {1}";
                LOGGER.log(Level.WARNING, message, file, e);
            }
            failed = true;
        }
    }

    /** Deletes the metrics file. This keeps stale values from being scraped after the agent stops. */
    @Override
    public void close() {
        executor.shutdown();
        synchronized (this) {
            closed = true;
            try {
                Files.deleteIfExists(file);
            } catch (IOException e) {
                LOGGER.log(Level.WARNING, "Cannot delete the stale metrics file {0}: {1}", file, FileErrors.reason(e));
            }
        }
    }
}
