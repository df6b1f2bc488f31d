package io.wgfabric.agent.internal.metrics;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetricsFileWriterTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private List<Path> files() throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        }
    }

    @Test
    void fileIsWorldReadableAndDeletedOnClose() throws Exception {
        Path file = directory.resolve("fabric.prom");
        MetricsFileWriter metrics = MetricsFileWriter.start(file, () -> "a 1\n");
        await().until(() -> Files.exists(file));
        assertEquals("a 1\n", Files.readString(file));
        assertEquals("rw-r--r--", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        assertEquals(List.of(file), files(), "no temporary file may remain");
        metrics.close();
        assertEquals(List.of(), files());
    }

    @Test
    void toleratesMissingDirectory() {
        AtomicInteger calls = new AtomicInteger();
        MetricsFileWriter metrics =
                MetricsFileWriter.start(directory.resolve("none").resolve("fabric.prom"), () -> {
                    calls.incrementAndGet();
                    return "a 1\n";
                });
        await().until(() -> calls.get() > 0);
        metrics.close();
    }

    @Test
    @Tag("slow")
    void readerNeverSeesPartialFile() throws Exception {
        Path file = directory.resolve("fabric.prom");
        String text = "x".repeat(200_000);
        AtomicFiles.writePublic(file, text);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 200; i++) {
                try {
                    AtomicFiles.writePublic(file, text);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        });
        while (!writer.isDone()) {
            assertEquals(text.length(), Files.readString(file).length());
        }
        writer.join();
    }
}
