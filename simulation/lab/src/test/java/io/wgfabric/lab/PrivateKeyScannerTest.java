package io.wgfabric.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PrivateKeyScannerTest {
    private static final int CHUNK = 1 << 16;

    private final byte[] key = new byte[32];
    private final PrivateKeyScanner scanner = new PrivateKeyScanner();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    PrivateKeyScannerTest() {
        new Random(7).nextBytes(key);
        scanner.addSecret("p1", key);
    }

    @Test
    void findsKeyAtAnyFileOffset() throws IOException {
        for (int offset : new int[] {0, 5, CHUNK - 32, CHUNK - 31, CHUNK - 1, CHUNK, 2 * CHUNK - 16}) {
            byte[] content = new byte[2 * CHUNK + 40];
            System.arraycopy(key, 0, content, offset, key.length);
            Path file = directory.resolve("at-" + offset);
            Files.write(file, content);
            assertEquals(Set.of("p1"), scanner.scanFiles(file), "key at offset " + offset);
            content[offset + 31] ^= 1;
            Files.write(file, content);
            assertEquals(Set.of(), scanner.scanFiles(file), "near match at offset " + offset);
        }
    }

    @Test
    void scansDirectoryRecursively() throws IOException {
        Files.createDirectories(directory.resolve("deep/er"));
        Files.write(directory.resolve("deep/er/file"), key);
        assertEquals(Set.of("p1"), scanner.scanFiles(directory));
        assertEquals(Set.of(), scanner.scanFiles(directory.resolve("missing")));
    }

    @Test
    @Tag("host")
    void scansMemoryOfAnotherProcess() throws Exception {
        String secret = "a secret that only the other process holds";
        PrivateKeyScanner memoryScanner = new PrivateKeyScanner();
        memoryScanner.addSecret("other", secret.getBytes(StandardCharsets.US_ASCII));
        memoryScanner.addSecret("absent", "a secret that no process holds".getBytes(StandardCharsets.US_ASCII));
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", "echo ready; read line; echo $HELD$line");
        builder.environment().put("HELD", secret);
        Process process = builder.start();
        try {
            assertEquals("ready", process.inputReader().readLine());
            assertEquals(Set.of("other"), memoryScanner.scanMemory(process.pid()));
        } finally {
            process.destroyForcibly().waitFor();
        }
        assertThrows(IOException.class, () -> memoryScanner.scanMemory(process.pid()));
    }

    @Test
    void rejectsTooShortSecret() {
        assertThrows(IllegalArgumentException.class, () -> scanner.addSecret("short", new byte[3]));
    }
}
