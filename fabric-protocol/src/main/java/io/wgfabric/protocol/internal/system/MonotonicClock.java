package io.wgfabric.protocol.internal.system;

import java.time.Instant;
import java.time.InstantSource;

/**
 * A monotonic clock that starts at another clock's time and advances with {@link System#nanoTime}. Durations measured
 * with it are unaffected by wall-clock changes. Thread-safe.
 */
public final class MonotonicClock implements InstantSource {
    private final Instant start;
    private final long startNanos = System.nanoTime();

    public MonotonicClock(InstantSource clock) {
        start = clock.instant();
    }

    @Override
    public Instant instant() {
        return start.plusNanos(System.nanoTime() - startNanos);
    }
}
