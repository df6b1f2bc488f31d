package io.wgfabric.test;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A manually advanced clock for use with {@link InMemoryFabric#clock}. Thread-safe.
 */
public final class TestClock implements InstantSource {
    private volatile Instant now;

    /** Creates a clock set to 2026-01-01T00:00:00Z. */
    public TestClock() {
        this(Instant.parse("2026-01-01T00:00:00Z"));
    }

    public TestClock(Instant start) {
        now = start;
    }

    @Override
    public Instant instant() {
        return now;
    }

    /**
     * Advances the clock.
     *
     * @throws IllegalArgumentException if the duration is negative, since cluster time never goes backward
     */
    public synchronized void advance(Duration duration) {
        if (duration.isNegative()) {
            throw new IllegalArgumentException("duration must not be negative");
        }
        now = now.plus(duration);
    }
}
