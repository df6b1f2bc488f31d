package io.wgfabric.jgroups.internal.raft;

import java.time.Duration;

/**
 * The clock and the intervals of the Raft thread, in nanoseconds. All intervals derive from the election timeout.
 *
 * <p>The clock does not count time during which the thread could not run, for example in a garbage collection or a slow
 * disk write. The messages of that period are still unread, so counting it would blame the other members for the pause.
 * The clock also remembers the earliest deadline that it was asked about, so that the thread sleeps exactly that long.
 */
final class RaftTiming {
    private static final int HEARTBEATS_PER_TIMEOUT = 6;

    /** The factor by which the election timeout can grow on a slow network or host. */
    private static final int MAX_TIMEOUT_GROWTH = 4;

    /** How long an observed delay keeps the election timeout raised. */
    private static final Duration DELAY_MEMORY = Duration.ofSeconds(30);

    private final long baseTimeout;
    private long now;
    private long lastReading = System.nanoTime();
    private long plannedSleep;
    private long nextDeadline;
    private long raisedTimeout;
    private long raisedUntil;

    RaftTiming(Duration electionTimeout) {
        baseTimeout = electionTimeout.toNanos();
    }

    /** Reads the system clock. Call this whenever the thread wakes up, and then check every deadline. */
    void advance() {
        long reading = System.nanoTime();
        now += Math.min(reading - lastReading, plannedSleep + heartbeatInterval());
        lastReading = reading;
        plannedSleep = 0;
        nextDeadline = now + MAX_TIMEOUT_GROWTH * baseTimeout;
    }

    /** Returns the milliseconds until the earliest deadline, and expects the thread to sleep that long. */
    long planSleep() {
        plannedSleep = Math.max(0, nextDeadline - now);
        return Duration.ofNanos(plannedSleep).toMillis() + 1;
    }

    long now() {
        return now;
    }

    /** Makes the thread wake up this far in the future, and returns that deadline. */
    long scheduleIn(long interval) {
        nextDeadline = Math.min(nextDeadline, now + interval);
        return now + interval;
    }

    /** Returns whether a deadline has passed. If it has not, the thread wakes up when it does. */
    boolean pollDeadline(long deadline) {
        if (deadline > now) {
            nextDeadline = Math.min(nextDeadline, deadline);
        }
        return deadline <= now;
    }

    /** Returns how long a member waits for a response that is due, before it gives up on the sender. */
    long electionTimeout() {
        return now < raisedUntil ? raisedTimeout : baseTimeout;
    }

    /** Raises the timeout to twice a delay. One beyond the largest timeout was an outage, and is ignored. */
    void observeDelay(long delay) {
        long max = MAX_TIMEOUT_GROWTH * baseTimeout;
        if (2 * delay >= electionTimeout() && delay <= max) {
            raisedTimeout = Math.min(max, 2 * delay);
            raisedUntil = now + DELAY_MEMORY.toNanos();
        }
    }

    long heartbeatInterval() {
        return baseTimeout / HEARTBEATS_PER_TIMEOUT;
    }

    long idleHeartbeatInterval() {
        return baseTimeout * 3 / 2;
    }

    /** Returns whether a leader that last sent entries at the given time slows its heartbeats. */
    boolean isLeaderIdle(long lastEntries) {
        return now - lastEntries >= 5 * baseTimeout;
    }

    /** Returns whether a follower allows for slow heartbeats. It does so well before the leader slows them. */
    boolean isFollowerIdle(long lastEntries) {
        return now - lastEntries >= 3 * baseTimeout;
    }

    /** Returns how long requests wait for a leader. It spans several elections. */
    long noLeaderTimeout() {
        return Math.max(Duration.ofSeconds(3).toNanos(), 5 * baseTimeout);
    }
}
