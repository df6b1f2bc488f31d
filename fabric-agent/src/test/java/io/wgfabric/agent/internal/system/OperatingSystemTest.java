package io.wgfabric.agent.internal.system;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OperatingSystemTest {
    @Test
    void nameIsShortAndPrintable(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("os-release");
        assertEquals("Linux", OperatingSystem.describe(file, "Linux"));
        Files.writeString(file, "PRETTY_NAME=\"Ubuntu 24.04.1 LTS\"\nNAME=\"Ubuntu\"\nVERSION_ID=24.04\n");
        assertEquals("Ubuntu 24.04", OperatingSystem.describe(file, "Linux"));
        Files.writeString(file, "NAME='é" + "x".repeat(100) + "'\n");
        assertEquals("x".repeat(64), OperatingSystem.describe(file, "Linux"));
    }
}
