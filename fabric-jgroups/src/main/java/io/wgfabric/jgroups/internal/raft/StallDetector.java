package io.wgfabric.jgroups.internal.raft;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Notices that the Raft thread has stopped in the middle of a step, as it does if the disk hangs. That thread cannot
 * report this itself, so another one calls {@link #check} periodically. Checks are counted instead of time, so that a
 * pause of the whole process is not taken for a stall.
 */
final class StallDetector {
    /** The number of consecutive checks that one step must outlast. */
    static final int CHECKS = 3;

    /** Odd during a step. Only the Raft thread writes it. */
    private final AtomicLong steps = new AtomicLong();

    private long checkedSteps;
    private int checks;
    private volatile boolean stalled;

    /** Records the start or the end of a step. */
    void advance() {
        steps.incrementAndGet();
    }

    /** Updates {@link #isStalled}, and returns whether it has changed. */
    boolean check() {
        long current = steps.get();
        checks = current == checkedSteps && current % 2 == 1 ? Math.min(checks + 1, CHECKS) : 0;
        checkedSteps = current;
        boolean wasStalled = stalled;
        stalled = checks == CHECKS;
        return stalled != wasStalled;
    }

    /** Thread-safe. */
    boolean isStalled() {
        return stalled;
    }
}
