package io.wgfabric.manager.internal.storage;

import io.wgfabric.protocol.internal.storage.FileErrors;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/** A shutdown hook that deletes a partially initialized data directory. Closing the hook cancels it. */
public final class FailedInitCleanupHook implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(FailedInitCleanupHook.class.getName());

    private final Thread hook;

    private FailedInitCleanupHook(Thread hook) {
        this.hook = hook;
    }

    public static FailedInitCleanupHook register(DataDirectory directory) {
        Thread hook = new Thread(() -> discard(directory), "fabric-cleanup");
        Runtime.getRuntime().addShutdownHook(hook);
        return new FailedInitCleanupHook(hook);
    }

    private static void discard(DataDirectory directory) {
        try {
            directory.discard();
        } catch (IOException e) {
            LOGGER.log(
                    Level.ERROR,
                    "Failed to remove the partially initialized data directory: {0}",
                    FileErrors.describe(e));
        }
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            LOGGER.log(
                    Level.DEBUG, "Cannot cancel the cleanup of the data directory: the JVM is already shutting down");
        }
    }
}
