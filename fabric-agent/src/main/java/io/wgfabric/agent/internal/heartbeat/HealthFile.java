package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reports the agent's health to container probes, which can read a file without starting a JVM. The file has one line:
 * {@code ready}, or the reason why the node cannot pass traffic. Its modification time shows that the agent is still
 * reconciling. Not thread-safe.
 */
public final class HealthFile {
    private static final Logger LOGGER = System.getLogger(HealthFile.class.getName());

    /** How often an unchanged status is written again. The limit in {@code deploy/images/health} includes it. */
    static final Duration REFRESH_INTERVAL = Duration.ofSeconds(20);

    private final Path file;
    private @Nullable String written;
    private Instant writtenAt = Instant.EPOCH;
    private boolean failed;

    HealthFile(Path file) {
        this.file = file;
    }

    /** Returns the file that {@code FABRIC_HEALTH_FILE} names. The container images set that variable. */
    public static Optional<HealthFile> fromEnvironment() {
        return Optional.ofNullable(System.getenv("FABRIC_HEALTH_FILE"))
                .filter(name -> !name.isEmpty())
                .map(name -> new HealthFile(Path.of(name)));
    }

    /**
     * Replaces the file atomically if the status has changed or the {@link #REFRESH_INTERVAL} has passed. A write error
     * is logged once, and leaves the file to become stale.
     *
     * @param problem why the node cannot pass traffic, or null if it can
     * @param now the wall clock time, with which the probes compare the modification time
     */
    public void update(@Nullable String problem, Instant now) {
        String status = problem == null ? "ready\n" : "not ready: " + problem.replace('\n', ' ') + "\n";
        if (status.equals(written) && Duration.between(writtenAt, now).abs().compareTo(REFRESH_INTERVAL) < 0) {
            return;
        }
        try {
            AtomicFiles.writePublic(file, status);
            written = status;
            writtenAt = now;
            failed = false;
        } catch (IOException e) {
            LOGGER.log(
                    failed ? Level.DEBUG : Level.WARNING, "Cannot write {0}, so health checks will fail: {1}", file, e);
            failed = true;
        }
    }

    /** Makes the probes treat the node as one that waits to join: alive, but not ready. */
    public void delete() {
        written = null;
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "Cannot delete {0}: {1}", file, e);
        }
    }
}
