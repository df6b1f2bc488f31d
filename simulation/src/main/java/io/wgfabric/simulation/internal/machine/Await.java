package io.wgfabric.simulation.internal.machine;

import io.wgfabric.simulation.TestClusterException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls until a condition is true. The interval grows over time, so a measured wait can be up to 5% too long. */
public final class Await {
    public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(3);

    private static final long MIN_POLL_NANOS = 2_000_000;
    private static final long MAX_POLL_NANOS = 250_000_000;

    private Await() {}

    /** Polls the condition and returns whether it became true before the timeout. */
    public static boolean poll(Duration timeout, BooleanSupplier condition) {
        return poll(timeout, Duration.ZERO, condition);
    }

    /** Like {@link #poll(Duration, BooleanSupplier)}, for a condition that is costly to evaluate. */
    public static boolean poll(Duration timeout, Duration minInterval, BooleanSupplier condition) {
        long minNanos = Math.max(MIN_POLL_NANOS, minInterval.toNanos());
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            long elapsed = System.nanoTime() - start;
            if (elapsed > timeout.toNanos() || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(Math.max(minNanos, Math.min(elapsed / 20, MAX_POLL_NANOS)));
        }
        return true;
    }

    /**
     * Waits until the condition is true. Returns the elapsed time, or throws {@link TestClusterException} on timeout.
     */
    public static Duration until(String description, Duration timeout, BooleanSupplier condition) {
        long start = System.nanoTime();
        if (!poll(timeout, condition)) {
            throw new TestClusterException("timed out after " + timeout.toSeconds() + " s waiting for: " + description);
        }
        return Durations.since(start);
    }

    public static Duration until(String description, BooleanSupplier condition) {
        return until(description, DEFAULT_TIMEOUT, condition);
    }

    public static <T> T value(String description, Supplier<Optional<T>> source) {
        List<T> result = new ArrayList<>(1);
        until(description, () -> source.get().map(result::add).isPresent());
        return result.get(0);
    }

    /** Sleeps for a fixed time. Use it for durations that the test defines, such as a fault's length. */
    public static void sleep(Duration duration) {
        long deadline = System.nanoTime() + duration.toNanos();
        for (long remaining = duration.toNanos(); remaining > 0; remaining = deadline - System.nanoTime()) {
            LockSupport.parkNanos(remaining);
        }
    }
}
