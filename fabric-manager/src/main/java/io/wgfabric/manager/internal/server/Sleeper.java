package io.wgfabric.manager.internal.server;

import java.util.concurrent.CancellationException;

/** Sleeps, converting an interrupt into a {@link CancellationException}. */
final class Sleeper {
    private Sleeper() {}

    static void sleepMillis(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw cancelled();
        }
    }

    /** Restores the interrupt status of the current thread, and returns the exception to throw. */
    static CancellationException cancelled() {
        Thread.currentThread().interrupt();
        return new CancellationException("interrupted");
    }
}
