package io.wgfabric.raft.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that snapshots do not use up the disk space that the log needs. */
@Tag("host")
class FullDiskTest {
    private static final SnapshotMeta SNAPSHOT = new SnapshotMeta(1, 1, VoterConfiguration.of(List.of("a")));

    @Test
    void snapshotWriteLeavesSpaceForLog(@TempDir Path directory) throws IOException {
        try (DiskFullTestMount disk = DiskFullTestMount.mount(directory);
                WriteAheadLog wal = WriteAheadLog.open(directory, "a")) {
            wal.append(List.of(RaftEntry.noop(1, 1)), 0);
            byte[] large = new byte[300 << 10];
            IOException failure =
                    assertThrows(IOException.class, () -> wal.snapshots().write(SNAPSHOT, large));
            assertTrue(String.valueOf(failure.getMessage()).contains("not enough disk space"), failure.getMessage());
            assertNull(wal.snapshots().latest());
            wal.append(List.of(RaftEntry.noop(2, 1)), 0);

            disk.fill();
            assertThrows(IOException.class, () -> wal.snapshots().write(SNAPSHOT, new byte[5000]));
            disk.free();
            wal.snapshots().write(SNAPSHOT, new byte[5000]);
            assertNotNull(wal.snapshots().latest());
            wal.append(List.of(RaftEntry.noop(3, 1)), 0);
            assertEquals(3, wal.persistentState().entries().size());
        }
    }
}
