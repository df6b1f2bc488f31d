package io.wgfabric.protocol.internal.system;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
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

    /** Starts with the nanoseconds that the thread has run, and that it has waited to run; see proc(5). */
    private static final String THREAD_STATISTICS = "/proc/thread-self/schedstat";

    private record ThreadTimes(long runningNanos, long waitingNanos) {}

    private static final ThreadLocal<ThreadTimes> LAST_SAMPLE = ThreadLocal.withInitial(() -> new ThreadTimes(0, 0));

    private final long[] delays = new long[WINDOW];
    private int next;
    private boolean logged;
    private volatile long multiplier = 1;

    SchedulingDelay() {}

    /** Records how late a timer has fired. */
    public synchronized void record(long lateMillis) {
        delays[next] = lateMillis;
        next = (next + 1) % WINDOW;
        boolean wasStarved = isStarved();
        evaluate();
        if (isStarved() && !(wasStarved && logged)) {
            LOGGER.log(
                    logged ? Level.DEBUG : Level.INFO,
                    "Starved of CPU: timers fire {0} ms late. Failover is slower while this lasts",
                    medianDelay());
            logged = true;
        }
    }

    private long medianDelay() {
        long[] sorted = delays.clone();
        Arrays.sort(sorted);
        return sorted[WINDOW / 2];
    }

    private void evaluate() {
        long median = medianDelay();
        // Backing off lowers the delay, so the threshold for recovery is lower too.
        boolean starved = median >= (isStarved() ? RECOVERED_MILLIS : STARVED_MILLIS);
        multiplier = starved ? Math.min(median / NORMAL_MILLIS, MAX_MULTIPLIER) : 1;
    }

    /**
     * Replaces the history by how long the calling thread has waited for a CPU since its previous call, if that shows
     * starvation. Call it before enough timers have fired: while the program starts, or in a sudden burst of work. It logs
     * nothing yet, so that a failed join prints only its error. Does nothing except on Linux.
     */
    public void sampleThread() {
        try (InputStream in = new FileInputStream(THREAD_STATISTICS)) {
            String[] fields = new String(in.readAllBytes(), StandardCharsets.US_ASCII).split(" ", -1);
            var current = new ThreadTimes(Long.parseLong(fields[0]), Long.parseLong(fields[1]));
            ThreadTimes previous = LAST_SAMPLE.get();
            LAST_SAMPLE.set(current);
            recordThreadTimes(
                    current.runningNanos() - previous.runningNanos(), current.waitingNanos() - previous.waitingNanos());
        } catch (IOException | RuntimeException e) {
            LOGGER.log(Level.DEBUG, "Cannot read {0}: {1}", THREAD_STATISTICS, e);
        }
    }

    synchronized void recordThreadTimes(long runningNanos, long waitingNanos) {
        long lateMillis = NORMAL_MILLIS * waitingNanos / Math.max(1, runningNanos);
        if (lateMillis >= STARVED_MILLIS) {
            Arrays.fill(delays, lateMillis);
            evaluate();
        }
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
