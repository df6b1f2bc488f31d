package io.wgfabric.test;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A clock that stands still until a test moves it, for {@link io.wgfabric.core.EmbeddedFabric#inMemory(java.util.List,
 * InstantSource)}. Thread-safe.
 */
public final class TestClock implements InstantSource {
    private volatile Instant now;

    /** Begins with the year 2026. */
    public TestClock() {
        this(Instant.parse("2026-01-01T00:00:00Z"));
    }

    public TestClock(Instant begin) {
        now = begin;
    }

    @Override
    public Instant instant() {
        return now;
    }

    /** @throws IllegalArgumentException if the time is negative: the fabric's own time never goes back */
    public synchronized void advance(Duration by) {
        if (by.isNegative()) {
            throw new IllegalArgumentException("time goes forwards");
        }
        now = now.plus(by);
    }
}
