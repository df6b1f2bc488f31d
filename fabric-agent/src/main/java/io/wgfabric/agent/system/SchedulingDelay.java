package io.wgfabric.agent.system;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Arrays;

/**
 * Measures how late this process's timers fire, and extends timeouts while it is starved of CPU. A starved node would
 * otherwise blame its paths and managers, and its retries and TLS handshakes would keep the host overloaded. This is the
 * local health multiplier of Lifeguard (Dadgar et al., 2018). Thread-safe.
 */
public final class SchedulingDelay {
    /** The instance for this process, whose threads share their CPUs. */
    public static final SchedulingDelay PROCESS = new SchedulingDelay();

    private static final Logger LOGGER = System.getLogger(SchedulingDelay.class.getName());

    /** The delay for which the timeouts are designed. */
    private static final long NORMAL_MILLIS = 10;

    private static final long STARVED_MILLIS = 4 * NORMAL_MILLIS;
    private static final long RECOVERED_MILLIS = 2 * NORMAL_MILLIS;
    private static final long MAX_MULTIPLIER = 8;

    /** The median of this many delays counts, so that one pause changes nothing. */
    private static final int WINDOW = 9;

    private final long[] delays = new long[WINDOW];
    private int next;
    private boolean logged;
    private volatile long multiplier = 1;

    SchedulingDelay() {}

    /** Records how late a timer has fired. */
    public synchronized void record(long lateMillis) {
        delays[next] = lateMillis;
        next = (next + 1) % WINDOW;
        long[] sorted = delays.clone();
        Arrays.sort(sorted);
        long median = sorted[WINDOW / 2];
        // Backing off lowers the delay, so the threshold for recovery is lower too.
        boolean starved = median >= (isStarved() ? RECOVERED_MILLIS : STARVED_MILLIS);
        if (starved && !isStarved()) {
            LOGGER.log(
                    logged ? Level.DEBUG : Level.INFO,
                    "Starved of CPU: timers fire {0} ms late. Failover is slower while this lasts",
                    median);
            logged = true;
        }
        multiplier = starved ? Math.min(median / NORMAL_MILLIS, MAX_MULTIPLIER) : 1;
    }

    public boolean isStarved() {
        return multiplier > 1;
    }

    /** Returns the timeout, or up to eight times as much while the process is starved. */
    public long extend(long timeout) {
        return timeout * multiplier;
    }

    public Duration extend(Duration timeout) {
        return timeout.multipliedBy(multiplier);
    }
}
