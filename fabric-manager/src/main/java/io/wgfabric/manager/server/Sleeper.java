package io.wgfabric.manager.server;

import java.util.concurrent.CancellationException;

/** Sleeps, converting an interrupt into a {@link CancellationException}. */
final class Sleeper {
    private Sleeper() {}

    static void sleepMillis(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        }
    }
}
