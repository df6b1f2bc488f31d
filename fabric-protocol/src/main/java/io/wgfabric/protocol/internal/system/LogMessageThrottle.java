package io.wgfabric.protocol.internal.system;

import java.time.Duration;

/** Exponential backoff for a repeated log message, from 3 s up to 5 minutes. Not thread-safe. */
public final class LogMessageThrottle {
    private static final Duration INITIAL_DELAY = Duration.ofSeconds(3);
    private static final Duration MAX_DELAY = Duration.ofMinutes(5);

    private long sinceNanos;
    private Duration delay = INITIAL_DELAY;

    public LogMessageThrottle(long nowNanos) {
        sinceNanos = nowNanos;
    }

    /** Returns whether it is time to log the message again. A true result starts the next, longer delay. */
    public boolean isDue(long nowNanos) {
        if (nowNanos - sinceNanos < delay.toNanos()) {
            return false;
        }
        sinceNanos = nowNanos;
        Duration doubled = delay.multipliedBy(2);
        delay = doubled.compareTo(MAX_DELAY) < 0 ? doubled : MAX_DELAY;
        return true;
    }
}
