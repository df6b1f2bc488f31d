package io.wgfabric.manager.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/** A shutdown hook that deletes a partially initialized data directory, unless it is closed first. */
public final class InitCleanupHook implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(InitCleanupHook.class.getName());

    private final Thread hook;

    private InitCleanupHook(Thread hook) {
        this.hook = hook;
    }

    public static InitCleanupHook register(DataDirectory directory) {
        Thread hook = new Thread(() -> discard(directory), "fabric-cleanup");
        Runtime.getRuntime().addShutdownHook(hook);
        return new InitCleanupHook(hook);
    }

    private static void discard(DataDirectory directory) {
        try {
            directory.discard();
        } catch (IOException e) {
            LOGGER.log(Level.ERROR, "Failed to remove the partially initialized data directory: {0}", e.getMessage());
        }
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            LOGGER.log(Level.DEBUG, "Shutdown is already in progress; the data directory is being removed");
        }
    }
}
