package io.wgfabric.simulation.machine;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Times as people read them. */
public final class Times {
    private static final double MILLIS = 1000.0;

    private Times() {}

    /** Returns a time in seconds with two digits: a lab's steps take between some milliseconds and a minute. */
    public static String text(Duration time) {
        return String.format(Locale.ROOT, "%.2f s", time.toMillis() / MILLIS);
    }

    public static Duration since(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /** Returns the median: the upper one of two in the middle; zero if there are no times. */
    public static Duration median(Collection<Duration> times) {
        List<Duration> sorted = times.stream().sorted().toList();
        return sorted.isEmpty() ? Duration.ZERO : sorted.get(sorted.size() / 2);
    }

    public static Duration worst(Collection<Duration> times) {
        return times.stream().max(Duration::compareTo).orElse(Duration.ZERO);
    }

    /** Returns the times in one line. */
    public static String text(Collection<Duration> times) {
        return times.stream().map(Times::text).collect(Collectors.joining(", "));
    }

    /** Returns how long an action takes. */
    public static Duration of(Runnable action) {
        long start = System.nanoTime();
        action.run();
        return since(start);
    }
}
