package io.wgfabric.agent.internal.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HealthFileTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Instant REFRESH = START.plus(HealthFile.REFRESH_INTERVAL);

    @Test
    void writesChangedStatusAtOnce(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("health");
        HealthFile health = new HealthFile(path);

        health.update(null, START);
        assertEquals("ready\n", Files.readString(path));
        health.update("first line\nsecond line", START);
        assertEquals("not ready: first line second line\n", Files.readString(path));
    }

    @Test
    void rewritesUnchangedStatusAfterRefreshInterval(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("health");
        HealthFile health = new HealthFile(path);
        health.update(null, START);
        Files.delete(path);

        health.update(null, REFRESH.minusMillis(1));
        assertFalse(Files.exists(path));
        health.update(null, REFRESH);
        assertEquals("ready\n", Files.readString(path));
    }

    @Test
    void retriesFailedWriteAtOnce(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("missing/health");
        HealthFile health = new HealthFile(path);
        health.update(null, START);

        Files.createDirectory(directory.resolve("missing"));
        health.update(null, START);
        assertEquals("ready\n", Files.readString(path));
    }
}
