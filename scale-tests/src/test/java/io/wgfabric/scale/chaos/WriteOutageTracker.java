package io.wgfabric.scale.chaos;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Tracks periods without successful writes. It tracks them both overall and while a quorum of managers was up and
 * connected. Thread-safe.
 */
final class WriteOutageTracker {
    private static final int MAX_OUTAGES = 5;

    /** A period without acknowledged writes. It ended {@code atSeconds} after tracking started. */
    record Outage(double seconds, double atSeconds, String activeFaults) {}

    private final Supplier<String> activeFaults;
    private long startNanos;
    private long lastWriteNanos;
    private long healthySinceNanos;
    private boolean hasQuorum = true;
    private double longestSeconds;
    private final List<Outage> longestWithQuorum = new ArrayList<>();

    WriteOutageTracker(Supplier<String> activeFaults) {
        this.activeFaults = activeFaults;
        startNanos = System.nanoTime();
        lastWriteNanos = startNanos;
        healthySinceNanos = startNanos;
    }

    /** Discards the outages recorded so far, such as those during manager startup. */
    synchronized void reset() {
        startNanos = System.nanoTime();
        lastWriteNanos = startNanos;
        healthySinceNanos = startNanos;
        longestSeconds = 0;
        longestWithQuorum.clear();
    }

    synchronized void recordWrite() {
        long now = System.nanoTime();
        longestSeconds = Math.max(longestSeconds, toSeconds(now - lastWriteNanos));
        if (hasQuorum) {
            recordGap(now);
        }
        lastWriteNanos = now;
    }

    synchronized void setHasQuorum(boolean available) {
        if (available == hasQuorum) {
            return;
        }
        long now = System.nanoTime();
        if (hasQuorum) {
            recordGap(now);
        } else {
            healthySinceNanos = now;
        }
        hasQuorum = available;
    }

    private void recordGap(long now) {
        double gap = toSeconds(now - Math.max(lastWriteNanos, healthySinceNanos));
        if (longestWithQuorum.size() < MAX_OUTAGES
                || gap > longestWithQuorum.get(MAX_OUTAGES - 1).seconds()) {
            longestWithQuorum.add(new Outage(gap, toSeconds(now - startNanos), activeFaults.get()));
            longestWithQuorum.sort(Comparator.comparingDouble(Outage::seconds).reversed());
            if (longestWithQuorum.size() > MAX_OUTAGES) {
                longestWithQuorum.remove(MAX_OUTAGES);
            }
        }
    }

    private static double toSeconds(long nanos) {
        return Math.round(nanos / 1e6) / 1e3;
    }

    /** Ends the current outage. Call this when the workload stops writing. */
    synchronized void finish() {
        recordWrite();
    }

    synchronized double longestSeconds() {
        return longestSeconds;
    }

    /** Returns the longest periods in which no write succeeded despite a quorum. The longest comes first. */
    synchronized List<Outage> longestWithQuorum() {
        return List.copyOf(longestWithQuorum);
    }

    synchronized String describeLongest() {
        return longestWithQuorum.isEmpty()
                ? "none"
                : String.format(Locale.ROOT, "%.2f s", longestWithQuorum.get(0).seconds());
    }
}
