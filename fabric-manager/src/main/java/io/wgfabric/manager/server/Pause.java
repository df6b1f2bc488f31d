package io.wgfabric.manager.server;

import java.util.concurrent.CancellationException;

/** Waits, in a program that an interrupt tells to stop. */
final class Pause {
    private Pause() {}

    static void millis(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        }
    }
}
