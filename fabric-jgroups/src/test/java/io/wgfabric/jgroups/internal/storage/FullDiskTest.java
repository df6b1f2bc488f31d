package io.wgfabric.jgroups.internal.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.jgroups.internal.membership.Generation;
import java.io.IOException;
import java.nio.file.Path;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requires root, to mount a small file system. */
@Tag("managers")
final class FullDiskTest {
    @Test
    void snapshotLeavesSpaceForTheLog(@TempDir Path directory) throws Exception {
        run("mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", directory.toString());
        DurableLog log = DurableLog.open(directory, "test", "a", () -> RaftLogMetricsListener.NONE, failure -> {});
        try {
            log.prepareForWriting().append(1, LogEntries.create(new LogEntry(1, new byte[1])));
            var snapshot = new Snapshot(1, 1, Generation.NONE, new byte[6 << 20]);

            var failure = assertThrows(IOException.class, () -> log.snapshots().write(snapshot));

            assertTrue(String.valueOf(failure.getMessage()).contains("not enough disk space"), failure.getMessage());
            assertNull(log.readSnapshot());
            assertEquals(2, log.append(2, LogEntries.create(new LogEntry(1, new byte[3 << 20]))));
        } finally {
            log.release();
            run("umount", "--lazy", directory.toString());
        }
    }

    private static void run(String... command) throws Exception {
        assertEquals(0, new ProcessBuilder(command).inheritIO().start().waitFor());
    }
}
