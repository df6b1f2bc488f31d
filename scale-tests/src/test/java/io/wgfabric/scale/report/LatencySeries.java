package io.wgfabric.scale.report;

import java.time.Duration;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** A named latency histogram that records microseconds with three significant digits. Thread-safe. */
public final class LatencySeries {
    /** The largest valid latency. A larger one indicates a measurement error. */
    static final Duration MAX_LATENCY = Duration.ofDays(1);

    private static final int SIGNIFICANT_DIGITS = 3;

    private final String name;
    private final ConcurrentHistogram histogram = new ConcurrentHistogram(SIGNIFICANT_DIGITS);

    LatencySeries(String name) {
        this.name = name;
        histogram.setAutoResize(true);
    }

    /** Records one latency, which must be between zero and one day. */
    public void record(Duration duration) {
        if (duration.isNegative() || duration.compareTo(MAX_LATENCY) > 0) {
            throw new IllegalArgumentException("latency of '" + name + "' must be between 0 and 1 day");
        }
        histogram.recordValue(duration.toNanos() / 1_000);
    }

    /** Records the time elapsed since the given {@link System#nanoTime} value. */
    public void recordSince(long startNanos) {
        record(Duration.ofNanos(System.nanoTime() - startNanos));
    }

    Histogram histogram() {
        return histogram.copy();
    }
}
