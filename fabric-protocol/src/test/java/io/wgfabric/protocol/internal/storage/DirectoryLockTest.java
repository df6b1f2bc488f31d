package io.wgfabric.protocol.internal.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryLockTest {
    private static final int ACQUIRED = 10;
    private static final int REFUSED = 11;

    @Test
    void failedAttemptInTheSameProcessKeepsOtherProcessesOut(@TempDir Path parent) throws Exception {
        Path directory = Files.createDirectory(parent.resolve("data"));
        Path alias = Files.createSymbolicLink(parent.resolve("alias"), directory);
        DirectoryLock lock = DirectoryLock.tryAcquire(directory).orElseThrow();
        try (lock) {
            assertEquals(Optional.empty(), DirectoryLock.tryAcquire(alias));
            assertEquals(REFUSED, tryInAnotherProcess(directory));
        }
        assertEquals(ACQUIRED, tryInAnotherProcess(directory));
    }

    @Test
    void closingTwiceDoesNotReleaseTheNextHoldersLock(@TempDir Path directory) throws IOException {
        DirectoryLock first = DirectoryLock.tryAcquire(directory).orElseThrow();
        first.close();
        DirectoryLock second = DirectoryLock.tryAcquire(directory).orElseThrow();
        try (second) {
            first.close();
            assertEquals(Optional.empty(), DirectoryLock.tryAcquire(directory));
        }
    }

    private static int tryInAnotherProcess(Path directory) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Contender.class.getName(),
                        directory.toString())
                .start();
        try {
            assertTrue(process.waitFor(1, TimeUnit.MINUTES), "the other process did not exit");
            return process.exitValue();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Reports through its exit code whether it could lock the directory in its argument. */
    static final class Contender {
        private Contender() {}

        public static void main(String[] arguments) throws IOException {
            System.exit(DirectoryLock.tryAcquire(Path.of(arguments[0])).isPresent() ? ACQUIRED : REFUSED);
        }
    }
}
