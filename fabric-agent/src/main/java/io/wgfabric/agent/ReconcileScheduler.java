package io.wgfabric.agent;

import io.wgfabric.agent.system.AgentClock;
import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Schedules the agent's next reconcile pass. It runs immediately after a change, soon while changes are pending, and
 * less often on an overloaded host. Confined to the reconcile thread, except for {@link #wake} and
 * {@link #onLinkChange}.
 */
final class ReconcileScheduler {
    /** The interval between passes while there is no netmap. With a netmap, the path selector sets the interval. */
    static final Duration RESYNC_INTERVAL = Duration.ofSeconds(5);

    /** The delay before a reconcile pass is retried after a system error. */
    static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    /** The minimum delay between reconcile passes while interface changes are pending. */
    private static final Duration MIN_POLL_DELAY = Duration.ofMillis(60);

    /**
     * The maximum delay between reconcile passes while interface changes are pending. Without progress, the delay grows
     * by 50% on each pass.
     */
    private static final Duration MAX_POLL_DELAY = Duration.ofSeconds(1);

    /**
     * The delay after a slow reconcile pass, as a multiple of that pass's duration. Without it, many busy agents on one
     * host would starve the managers and WireGuard of CPU.
     */
    private static final int THROTTLE_FACTOR = 8;

    /**
     * The lower value that replaces {@link #THROTTLE_FACTOR} while other nodes are waiting for this node. They may be
     * waiting for pending changes or an unfinished key rotation.
     */
    private static final int URGENT_THROTTLE_FACTOR = 2;

    private final AgentClock clock;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private boolean pending;
    private boolean linkEventPending;

    private Duration pollDelay = MIN_POLL_DELAY;
    private Duration lastPassDuration = Duration.ZERO;
    private long passStartNanos;
    private boolean urgent;

    ReconcileScheduler(AgentClock clock) {
        this.clock = clock;
        passStartNanos = clock.nanoTime();
    }

    /** Triggers a pass immediately, after the netmap, a key or a path has changed. */
    void wake() {
        lock.lock();
        try {
            pending = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Triggers a pass within one second, after the host's links, addresses or rules have changed. */
    void onLinkChange() {
        lock.lock();
        try {
            linkEventPending = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Records the start of a pass. */
    void startPass() {
        passStartNanos = clock.nanoTime();
        urgent = false;
    }

    /** Sleeps during a reconcile pass, excluding the sleep from the pass's measured duration. */
    void sleep(Duration duration) {
        long deadline = clock.nanoTime() + duration.toNanos();
        for (long remaining = duration.toNanos(); remaining > 0; remaining = deadline - clock.nanoTime()) {
            clock.park(remaining);
        }
        passStartNanos += duration.toNanos();
    }

    /** Records that other nodes are waiting for this node's pending changes. */
    void markUrgent() {
        urgent = true;
    }

    /** Resets the poll delay after the interfaces have converged. */
    void resetBackoff() {
        pollDelay = MIN_POLL_DELAY;
    }

    /**
     * Returns the delay before the next reconcile pass while interface changes are pending.
     *
     * @param progressed whether there was progress since the last pass
     */
    Duration nextPollDelay(boolean progressed) {
        pollDelay = progressed ? MIN_POLL_DELAY : min(pollDelay.multipliedBy(3).dividedBy(2), MAX_POLL_DELAY);
        return pollDelay;
    }

    /**
     * Waits until a pass is triggered or the given delay elapses. The delay is extended after slow passes.
     *
     * <p>The agent's own changes also raise link events, which costs one extra pass. A program that competes for an
     * interface causes at most one pass per second.
     *
     * @throws InterruptedException if the thread is being stopped
     */
    void await(Duration requested) throws InterruptedException {
        Duration elapsed = Duration.ofNanos(clock.nanoTime() - passStartNanos);
        Duration delay = throttle(requested, elapsed, lastPassDuration, urgent);
        lastPassDuration = elapsed;
        long deadline = clock.nanoTime() + delay.toNanos();
        long linkDeadline = clock.nanoTime() + RETRY_DELAY.toNanos();
        lock.lock();
        try {
            long remaining = delay.toNanos();
            while (!pending && remaining > 0) {
                clock.await(
                        changed, linkEventPending ? Math.min(remaining, linkDeadline - clock.nanoTime()) : remaining);
                remaining = (linkEventPending && linkDeadline < deadline ? linkDeadline : deadline) - clock.nanoTime();
            }
            pending = false;
            linkEventPending = false;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the delay after a pass, extended if the last two passes were slow. A single slow pass, such as the first
     * one that creates the interface, does not indicate overload.
     */
    static Duration throttle(Duration requested, Duration elapsed, Duration previousElapsed, boolean urgent) {
        int factor = urgent ? URGENT_THROTTLE_FACTOR : THROTTLE_FACTOR;
        Duration minDelay = min(min(elapsed, previousElapsed).multipliedBy(factor), RESYNC_INTERVAL);
        return requested.compareTo(minDelay) < 0 ? minDelay : requested;
    }

    static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }
}
