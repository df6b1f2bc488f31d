package io.wgfabric.simulation.simulator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.wal.RaftFileSystem;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests data loss on the simulated disk. The disk must lose data like a real one, and the write-ahead log must tolerate
 * that.
 */
class SimulatedDiskTest {
    private static final String FILE = "file";

    private final SimulatedDisk disk = new SimulatedDisk("disk", new CrashTrigger(), new SimulationTraceHasher());

    @Test
    void powerFailureLosesOnlyUnforcedPagesInAnyCombination() throws IOException {
        Set<String> patterns = new TreeSet<>();
        for (int seed = 0; seed < 500; seed++) {
            SimulatedDisk freshDisk = new SimulatedDisk("disk", new CrashTrigger(), new SimulationTraceHasher());
            RaftFileSystem.File file = freshDisk.create(FILE);
            file.write(ByteBuffer.wrap(new byte[] {1}));
            file.force(true);
            freshDisk.sync();
            byte[] unforced = new byte[3 * 64 - 1];
            Arrays.fill(unforced, (byte) 1);
            file.write(ByteBuffer.wrap(unforced));
            freshDisk.losePower(new SplittableRandom(seed));
            byte[] recovered = freshDisk.read(FILE);
            assertEquals(1, recovered[0]);
            if (recovered.length == 3 * 64) {
                patterns.add(recovered[63] + "" + recovered[64] + recovered[128]);
            }
        }
        for (String pages : List.of("000", "001", "010", "011", "100", "101", "110", "111")) {
            assertTrue(patterns.contains(pages), "page pattern " + pages + " not found in " + patterns);
        }
    }

    @Test
    void retryAfterFailedForceDoesNotPersistData() throws IOException {
        RaftFileSystem.File file = disk.create(FILE);
        disk.sync();
        file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}));
        disk.failAt(1);
        assertThrows(SimulatedDiskException.class, () -> file.force(true));
        file.force(true);
        assertEquals(3, disk.size(FILE));
        disk.losePower(new SplittableRandom(1));
        assertEquals(0, disk.size(FILE));
    }

    /**
     * Tests that reopening the log persists an entry whose fsync failed. The restarted member reads the entry from the
     * cache and must write it to disk again.
     */
    @Test
    void reopeningLogPersistsEntryWhoseSyncFailed() throws IOException {
        WriteAheadLog wal = open();
        wal.append(List.of(RaftEntry.noop(1, 1)), 0);
        disk.failAt(2);
        assertThrows(SimulatedDiskException.class, () -> wal.append(List.of(RaftEntry.noop(2, 1)), 0));
        assertEquals(2, open().persistentState().entries().size());
        disk.losePower(new SplittableRandom(1));
        assertEquals(2, open().persistentState().entries().size());
    }

    private WriteAheadLog open() throws IOException {
        return WriteAheadLog.open(disk, "a", 1 << 20);
    }
}
