package io.wgfabric.simulation.internal.machine;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Utilities for measuring, summarizing and formatting durations. */
public final class Durations {
    private static final double MILLIS_PER_SECOND = 1000.0;

    private Durations() {}

    /** Formats a duration in seconds with two decimal places, such as {@code 1.05 s}. */
    public static String format(Duration duration) {
        return String.format(Locale.ROOT, "%.2f s", duration.toMillis() / MILLIS_PER_SECOND);
    }

    public static Duration since(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /** Returns the upper median, or zero if the collection is empty. */
    public static Duration median(Collection<Duration> durations) {
        List<Duration> sorted = durations.stream().sorted().toList();
        return sorted.isEmpty() ? Duration.ZERO : sorted.get(sorted.size() / 2);
    }

    public static Duration max(Collection<Duration> durations) {
        return durations.stream().max(Duration::compareTo).orElse(Duration.ZERO);
    }

    public static String format(Collection<Duration> durations) {
        return durations.stream().map(Durations::format).collect(Collectors.joining(", "));
    }

    public static Duration measure(Runnable action) {
        long start = System.nanoTime();
        action.run();
        return since(start);
    }
}
