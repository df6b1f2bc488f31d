package io.wgfabric.manager.rest;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A clock with the real time, which a test can advance. */
final class Clock implements InstantSource {
    private final AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
    private volatile @Nullable Instant stopped;

    @Override
    public Instant instant() {
        Instant from = stopped;
        return (from == null ? Instant.now() : from).plus(ahead.get());
    }

    void advance(Duration by) {
        ahead.accumulateAndGet(by, Duration::plus);
    }

    /** Stops the clock, for tests that count seconds; from now on it moves only when it is advanced. */
    void stop() {
        stopped = Instant.now();
    }
}
