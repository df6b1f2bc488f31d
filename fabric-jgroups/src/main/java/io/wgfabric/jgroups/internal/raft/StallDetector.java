package io.wgfabric.jgroups.internal.raft;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Notices that the Raft thread has stopped in the middle of a step, as it does if the disk hangs. That thread cannot
 * report this itself, so another one calls {@link #check} periodically. Checks are counted instead of time, so that a
 * pause of the whole process is not taken for a stall.
 */
final class StallDetector {
    /** The number of consecutive checks without progress that make a stall. */
    static final int CHECKS = 3;

    private volatile boolean watching;

    private final AtomicLong progress = new AtomicLong();
    private long checkedProgress;
    private int checks;
    private volatile boolean stalled;

    /** Sets whether progress is due. It is not while the thread waits for work. */
    void setWatching(boolean value) {
        advance();
        watching = value;
    }

    /** Records progress within a step. A member that catches up applies many entries in one. */
    void advance() {
        progress.incrementAndGet();
    }

    /** Updates {@link #isStalled}, and returns whether it has changed. */
    boolean check() {
        long current = progress.get();
        checks = watching && current == checkedProgress ? Math.min(checks + 1, CHECKS) : 0;
        checkedProgress = current;
        boolean wasStalled = stalled;
        stalled = checks == CHECKS;
        return stalled != wasStalled;
    }

    /** Thread-safe. */
    boolean isStalled() {
        return stalled;
    }
}
