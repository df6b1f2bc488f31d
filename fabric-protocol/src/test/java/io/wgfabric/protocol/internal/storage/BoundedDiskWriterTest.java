package io.wgfabric.protocol.internal.storage;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class BoundedDiskWriterTest {
    private static final Path FILE = Path.of("netmap");

    @Test
    void writeThatHangsFailsAndKeepsLaterOnesFromOvertakingIt() {
        var writer = new BoundedDiskWriter(Duration.ofMillis(50));
        var disk = new Semaphore(0);
        var written = new AtomicBoolean();

        assertThrows(IOException.class, () -> writer.run(FILE, disk::acquireUninterruptibly));
        IOException refusal = assertThrows(IOException.class, () -> writer.run(FILE, () -> written.set(true)));
        assertEquals("cannot write netmap: the disk does not respond; check it", refusal.getMessage());
        assertFalse(written.get());

        disk.release();
        await().ignoreExceptions().until(() -> {
            writer.run(FILE, () -> written.set(true));
            return written.get();
        });
    }

    @Test
    void failureOfAWriteReachesItsCaller() {
        var failure = new NoSuchFileException("netmap");
        var writer = new BoundedDiskWriter(Duration.ofMinutes(1));
        assertSame(
                failure,
                assertThrows(
                        IOException.class,
                        () -> writer.run(FILE, () -> {
                            throw failure;
                        })));
    }
}
