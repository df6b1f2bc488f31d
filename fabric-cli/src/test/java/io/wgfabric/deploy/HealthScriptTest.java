package io.wgfabric.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code deploy/images/health}, the probe of the container images. */
@Timeout(60)
class HealthScriptTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({
        // content, age in seconds, live, ready
        ",                       0,   true,  false",
        "'',                     0,   true,  false",
        "not ready: quarantined, 0,   true,  false",
        "ready,                  0,   true,  true",
        "ready,                  120, false, false",
    })
    void probesFollowTheHealthFile(@Nullable String content, int ageSeconds, boolean live, boolean ready)
            throws Exception {
        Path file = directory.resolve("health");
        if (content != null) {
            Files.writeString(file, content + "\n");
            Files.setLastModifiedTime(file, FileTime.from(Instant.now().minusSeconds(ageSeconds)));
        }
        assertEquals(live, passes("live", file));
        assertEquals(ready, passes("ready", file));
    }

    private static boolean passes(String probe, Path file) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "../deploy/images/health", probe);
        builder.environment().put("FABRIC_HEALTH_FILE", file.toString());
        return builder.start().waitFor() == 0;
    }
}
