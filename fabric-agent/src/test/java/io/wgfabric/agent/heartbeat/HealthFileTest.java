package io.wgfabric.agent.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HealthFileTest {
    private static final long REFRESH_NANOS = HealthFile.REFRESH_INTERVAL.toNanos();

    @Test
    void writesChangedStatusAtOnce(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("health");
        HealthFile health = new HealthFile(path);

        health.update(null, 0);
        assertEquals("ready\n", Files.readString(path));
        health.update("first line\nsecond line", 1);
        assertEquals("not ready: first line second line\n", Files.readString(path));
    }

    @Test
    void rewritesUnchangedStatusAfterRefreshInterval(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("health");
        HealthFile health = new HealthFile(path);
        health.update(null, 0);
        Files.delete(path);

        health.update(null, REFRESH_NANOS - 1);
        assertFalse(Files.exists(path));
        health.update(null, REFRESH_NANOS);
        assertEquals("ready\n", Files.readString(path));
    }

    @Test
    void retriesFailedWriteAtOnce(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("missing/health");
        HealthFile health = new HealthFile(path);
        health.update(null, 0);

        Files.createDirectory(directory.resolve("missing"));
        health.update(null, 1);
        assertEquals("ready\n", Files.readString(path));
    }
}
