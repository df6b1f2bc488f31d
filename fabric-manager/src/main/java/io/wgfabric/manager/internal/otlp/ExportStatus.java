package io.wgfabric.manager.internal.otlp;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/** The health of this manager's log export. It stays empty if there is no export. Thread-safe. */
public final class ExportStatus {
    private static final Duration LOSS_DISPLAY_TIME = Duration.ofDays(1);
    private static final Logger LOGGER = System.getLogger(ExportStatus.class.getName());

    private final InstantSource clock;
    private long exported;
    private long losses;
    private @Nullable String failure;
    private @Nullable String lastLoss;
    private Instant lastLossTime = Instant.EPOCH;

    public ExportStatus(InstantSource clock) {
        this.clock = clock;
    }

    public synchronized long exported() {
        return exported;
    }

    public synchronized long losses() {
        return losses;
    }

    public synchronized boolean isFailing() {
        return failure != null;
    }

    /** Returns the current failure, or else a recent loss, or else null. */
    public synchronized @Nullable String problem() {
        return failure == null && clock.instant().isBefore(lastLossTime.plus(LOSS_DISPLAY_TIME)) ? lastLoss : failure;
    }

    synchronized void recordExported(long records) {
        exported += records;
    }

    synchronized void recordLoss(String description) {
        LOGGER.log(Level.WARNING, "The OTLP export is incomplete: {0}", description);
        losses++;
        lastLossTime = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        lastLoss = description + " (" + lastLossTime + ")";
    }

    synchronized void recordFailure(String description) {
        if (!description.equals(failure)) {
            LOGGER.log(Level.WARNING, "The OTLP export is failing and will be retried: {0}", description);
        }
        failure = description;
    }

    synchronized void clearFailure() {
        if (failure != null) {
            LOGGER.log(Level.INFO, "The OTLP export has resumed");
        }
        failure = null;
    }
}
