package io.wgfabric.agent;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Decides when an agent compares its interfaces next: at once when something has changed, soon while something is under
 * way, and less often on a machine that is short of time. Any thread may call {@link #wake} and {@link #linksChanged};
 * all else belongs to the thread that compares.
 */
final class Pace {
    /** The pause between two comparisons of the interfaces without a configuration; with one, the paths decide. */
    static final Duration REPAIR = Duration.ofSeconds(5);

    /** The pause after an error of the system. */
    static final Duration RETRY = Duration.ofSeconds(1);

    /** The shortest pause while something is under way. */
    private static final Duration BUSY = Duration.ofMillis(60);

    /**
     * The longest pause while something is under way: without progress, each pause is half as long again as the last
     * one.
     */
    private static final Duration LONGEST_BUSY = Duration.ofSeconds(1);

    /**
     * After a slow comparison the next one waits for this many times as long. Where a hundred nodes share a machine and
     * all of them are busy, they would leave nothing for the managers, and for WireGuard itself.
     */
    private static final int SPARING = 8;

    /**
     * The smaller factor while there is something to change, or a rotation that is not done here: others wait for it.
     */
    private static final int SPARING_AT_WORK = 2;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private boolean pending;
    private boolean links;

    private Duration busy = BUSY;
    private Duration last = Duration.ZERO;
    private long began = System.nanoTime();
    private boolean atWork;

    /** Has the interfaces compared at once, since the configuration, a key or a path has changed. */
    void wake() {
        lock.lock();
        try {
            pending = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Has the interfaces compared within a second, since somebody has changed the host's links, addresses or rules. */
    void linksChanged() {
        lock.lock();
        try {
            links = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Notes that a comparison begins. */
    void begin() {
        began = System.nanoTime();
        atWork = false;
    }

    /** Waits within a comparison, which does not count as slower for that. */
    void hold(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
        began += time.toNanos();
    }

    /** Notes that other nodes wait for what is left to do here. */
    void work() {
        atWork = true;
    }

    /** Notes that nothing is left to do. */
    void settle() {
        busy = BUSY;
    }

    /**
     * Returns the pause while something is under way.
     *
     * @param moved whether there was progress since the last comparison
     */
    Duration busy(boolean moved) {
        busy = moved ? BUSY : shorter(busy.multipliedBy(3).dividedBy(2), LONGEST_BUSY);
        return busy;
    }

    /**
     * Waits until there is something to do, at most for the given time, or for longer if the comparison was slow. An
     * agent hears of its own changes too, which costs one more comparison. Another program that fights over an
     * interface causes at most one a second.
     *
     * @throws InterruptedException if the thread is to end
     */
    void await(Duration wanted) throws InterruptedException {
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        Duration pause = sparing(wanted, took, last, atWork);
        last = took;
        long end = System.nanoTime() + pause.toNanos();
        long next = System.nanoTime() + RETRY.toNanos();
        lock.lock();
        try {
            long left = pause.toNanos();
            while (!pending && left > 0) {
                long unused = changed.awaitNanos(links ? Math.min(left, next - System.nanoTime()) : left);
                left = (links && next < end ? next : end) - System.nanoTime();
            }
            pending = false;
            links = false;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the pause after a comparison; it is longer if the last two were slow. One slow comparison alone, such as
     * the first, which makes the interface, is no sign of a machine that is overloaded.
     */
    static Duration sparing(Duration wanted, Duration took, Duration before, boolean atWork) {
        int times = atWork ? SPARING_AT_WORK : SPARING;
        Duration least = shorter(shorter(took, before).multipliedBy(times), REPAIR);
        return wanted.compareTo(least) < 0 ? least : wanted;
    }

    static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
