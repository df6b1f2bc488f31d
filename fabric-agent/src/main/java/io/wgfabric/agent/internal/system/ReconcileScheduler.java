package io.wgfabric.agent.internal.system;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Schedules the agent's next reconcile pass. It runs immediately after a change, soon while changes are pending, and
 * less often on an overloaded host. Confined to the reconcile thread, except for {@link #wake} and
 * {@link #wakeSoon}.
 */
public final class ReconcileScheduler {
    /** The default interval between periodic reconcile passes. */
    public static final Duration RESYNC_INTERVAL = Duration.ofSeconds(5);

    public static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    // The bounds of the delay between passes while interface changes are pending.
    private static final Duration MIN_POLL_DELAY = Duration.ofMillis(60);

    private static final Duration MAX_POLL_DELAY = Duration.ofSeconds(1);

    /** The pause after a slow reconcile pass, as a multiple of its duration. Keeps busy agents from hogging the CPU. */
    private static final int THROTTLE_FACTOR = 8;

    private static final int URGENT_THROTTLE_FACTOR = 2;

    private final AgentClock clock;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private boolean pending;
    private boolean pendingSoon;

    private Duration pollDelay = MIN_POLL_DELAY;
    private Duration lastPassDuration = Duration.ZERO;
    private long passStartNanos;
    private boolean urgent;

    public ReconcileScheduler(AgentClock clock) {
        this.clock = clock;
        passStartNanos = clock.nanoTime();
    }

    /** Triggers a reconcile pass immediately. */
    public void wake() {
        lock.lock();
        try {
            pending = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Schedules a reconcile pass to run within one second, unless passes are slow. A burst causes one pass. */
    public void wakeSoon() {
        lock.lock();
        try {
            pendingSoon = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    public void startPass() {
        passStartNanos = clock.nanoTime();
        urgent = false;
    }

    /** Shortens the pause before the next reconciliation. Call it when other nodes are waiting for this one. */
    public void markUrgent() {
        urgent = true;
    }

    public void resetBackoff() {
        pollDelay = MIN_POLL_DELAY;
    }

    /** Returns the delay before the next reconcile pass while changes are pending. It grows without progress. */
    public Duration nextPollDelay(boolean progressed) {
        pollDelay = progressed ? MIN_POLL_DELAY : min(pollDelay.multipliedBy(3).dividedBy(2), MAX_POLL_DELAY);
        return pollDelay;
    }

    /**
     * Waits until a reconcile pass is triggered or the given delay elapses. The delay is extended after slow passes. A
     * program that competes for an interface causes at most one pass per second.
     */
    public void await(Duration requested) throws InterruptedException {
        Duration elapsed = Duration.ofNanos(clock.nanoTime() - passStartNanos);
        Duration delay = throttle(requested, elapsed, lastPassDuration, urgent);
        Duration soonDelay = throttle(RETRY_DELAY, elapsed, lastPassDuration, urgent);
        lastPassDuration = elapsed;
        long deadline = clock.nanoTime() + delay.toNanos();
        long soonDeadline = clock.nanoTime() + soonDelay.toNanos();
        lock.lock();
        try {
            long remaining = delay.toNanos();
            while (!pending && remaining > 0) {
                clock.await(changed, pendingSoon ? Math.min(remaining, soonDeadline - clock.nanoTime()) : remaining);
                remaining = (pendingSoon && soonDeadline < deadline ? soonDeadline : deadline) - clock.nanoTime();
            }
            pending = false;
            pendingSoon = false;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the delay before the next reconcile pass. The delay is extended if the last two passes were slow. One
     * slow pass does not indicate overload.
     */
    static Duration throttle(Duration requested, Duration elapsed, Duration previousElapsed, boolean urgent) {
        int factor = urgent ? URGENT_THROTTLE_FACTOR : THROTTLE_FACTOR;
        // Duration.multipliedBy uses BigDecimal, which is a noticeable part of an idle pass.
        Duration minDelay = min(Duration.ofNanos(min(elapsed, previousElapsed).toNanos() * factor), RESYNC_INTERVAL);
        return requested.compareTo(minDelay) < 0 ? minDelay : requested;
    }

    public static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }
}
