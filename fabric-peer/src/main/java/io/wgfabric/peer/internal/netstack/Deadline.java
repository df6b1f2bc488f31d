package io.wgfabric.peer.internal.netstack;

import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The time at which a blocking call gives up. Immutable. */
public final class Deadline {
    public static final Deadline NONE = new Deadline(Long.MAX_VALUE);

    private final long startNanos = System.nanoTime();
    private final long timeoutNanos;

    private Deadline(long timeoutNanos) {
        this.timeoutNanos = timeoutNanos;
    }

    public static Deadline after(Duration timeout) {
        return new Deadline(TimeUnit.NANOSECONDS.convert(timeout));
    }

    /** Converts a socket timeout, in which 0 means none. */
    public static Deadline ofSocketTimeout(int millis) {
        return millis == 0 ? NONE : after(Duration.ofMillis(millis));
    }

    /** A timed wait that returns whether it has succeeded, such as {@code Lock::tryLock}. */
    public interface Wait {
        boolean await(long timeout, TimeUnit unit) throws InterruptedException;
    }

    /** Runs a wait for the remaining time, and reports its failure as a socket would. */
    public void await(Wait wait) throws InterruptedIOException {
        try {
            if (!wait.await(remainingNanos(), TimeUnit.NANOSECONDS)) {
                throw new SocketTimeoutException("Timed out");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("Interrupted");
        }
    }

    /** Returns the earlier of this deadline and one that passes after the timeout. */
    public Deadline within(Duration timeout) {
        return new Deadline(Math.min(remainingNanos(), timeout.toNanos()));
    }

    public boolean hasPassed() {
        return remainingNanos() <= 0;
    }

    private long remainingNanos() {
        return timeoutNanos - (System.nanoTime() - startNanos);
    }
}
