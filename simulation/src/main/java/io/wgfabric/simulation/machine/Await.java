package io.wgfabric.simulation.machine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for conditions. It looks less often the longer it waits, so a time is measured up to a twentieth too long. */
public final class Await {
    /** The longest wait, where a caller names none. */
    public static final Duration LIMIT = Duration.ofMinutes(3);

    private static final long SHORTEST_PAUSE_NANOS = 2_000_000;
    private static final long LONGEST_PAUSE_NANOS = 250_000_000;

    private Await() {}

    /** Returns whether the condition comes to hold within the limit. */
    public static boolean holds(Duration limit, BooleanSupplier condition) {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            long waited = System.nanoTime() - start;
            if (waited > limit.toNanos() || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(Math.max(SHORTEST_PAUSE_NANOS, Math.min(waited / 20, LONGEST_PAUSE_NANOS)));
        }
        return true;
    }

    /**
     * Waits until the condition holds, and returns how long that took.
     *
     * @param what the condition in words
     * @throws LabException if it does not hold within the limit
     */
    public static Duration until(String what, Duration limit, BooleanSupplier condition) {
        long start = System.nanoTime();
        if (!holds(limit, condition)) {
            throw new LabException("not within " + limit.toSeconds() + " s: " + what);
        }
        return Times.since(start);
    }

    public static Duration until(String what, BooleanSupplier condition) {
        return until(what, LIMIT, condition);
    }

    /** Waits until there is a value, and returns it. */
    public static <T> T value(String what, Supplier<Optional<T>> source) {
        List<T> found = new ArrayList<>(1);
        until(what, () -> source.get().map(found::add).isPresent());
        return found.get(0);
    }

    /** Lets a time pass whose length is a part of the experiment, such as that of a fault. */
    public static void pass(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
