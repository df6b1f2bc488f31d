package io.wgfabric.scale.report;

import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.PackedHistogram;

/**
 * A named series of latencies, with one histogram for each {@link #INTERVAL} of the run that has a value. The histograms
 * hold nanoseconds, as HdrHistogram's tools assume, with three significant digits. Thread-safe.
 */
public final class LatencySeries {
    /** The largest valid latency. A larger one indicates a measurement error. */
    static final Duration MAX_LATENCY = Duration.ofDays(1);

    static final Duration INTERVAL = Duration.ofSeconds(10);

    private static final int SIGNIFICANT_DIGITS = 3;

    private final String name;
    private final Supplier<Duration> elapsed;
    private final SortedMap<Duration, Histogram> intervals = new TreeMap<>();

    /** @param elapsed the time since the start of the run */
    LatencySeries(String name, Supplier<Duration> elapsed) {
        this.name = name;
        this.elapsed = elapsed;
    }

    /** Records one latency, which must be between zero and one day. */
    public synchronized void record(Duration duration) {
        if (duration.isNegative() || duration.compareTo(MAX_LATENCY) > 0) {
            throw new IllegalArgumentException("latency of '" + name + "' must be between 0 and 1 day");
        }
        Duration start = INTERVAL.multipliedBy(elapsed.get().dividedBy(INTERVAL));
        intervals
                .computeIfAbsent(start, key -> new PackedHistogram(SIGNIFICANT_DIGITS))
                .recordValue(duration.toNanos());
    }

    /** Records the time elapsed since the given {@link System#nanoTime} value. */
    public void recordSince(long startNanos) {
        record(Duration.ofNanos(System.nanoTime() - startNanos));
    }

    /** Returns a copy of each interval's histogram, by the interval's start since the start of the run. */
    synchronized SortedMap<Duration, Histogram> intervals() {
        SortedMap<Duration, Histogram> copy = new TreeMap<>();
        intervals.forEach((start, histogram) -> copy.put(start, histogram.copy()));
        return copy;
    }

    /** Returns the histogram of the whole run. */
    synchronized Histogram histogram() {
        var total = new Histogram(SIGNIFICANT_DIGITS);
        intervals.values().forEach(total::add);
        return total;
    }
}
