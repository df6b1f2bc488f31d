package io.wgfabric.simulation.world;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.wal.Disk;
import io.wgfabric.jgroups.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The disk of the simulation forgets as real ones do, and the log copes with it. */
class SimulatedDiskTest {
    private static final String FILE = "file";

    private final SimulatedDisk disk = new SimulatedDisk("disk", new Fuse(), new Trace());

    @Test
    void powerFailureTakesAnyPageOfWhatWasNotForced_andNothingElse() throws IOException {
        Set<String> found = new TreeSet<>();
        for (int seed = 0; seed < 500; seed++) {
            SimulatedDisk other = new SimulatedDisk("disk", new Fuse(), new Trace());
            Disk.File file = other.create(FILE);
            file.write(ByteBuffer.wrap(new byte[] {1}));
            file.force(true);
            other.sync();
            byte[] more = new byte[3 * 64 - 1];
            Arrays.fill(more, (byte) 1);
            file.write(ByteBuffer.wrap(more));
            other.losePower(new SplittableRandom(seed));
            byte[] left = other.read(FILE);
            assertEquals(1, left[0]);
            if (left.length == 3 * 64) {
                found.add(left[63] + "" + left[64] + left[128]);
            }
        }
        for (String pages : List.of("000", "001", "010", "011", "100", "101", "110", "111")) {
            assertTrue(found.contains(pages), "pages " + pages + " in " + found);
        }
    }

    @Test
    void afterAFailedForceTheNextOneStoresNothing() throws IOException {
        Disk.File file = disk.create(FILE);
        disk.sync();
        file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}));
        disk.failIn(1);
        assertThrows(DiskError.class, () -> file.force(true));
        file.force(true);
        assertEquals(3, disk.size(FILE));
        disk.losePower(new SplittableRandom(1));
        assertEquals(0, disk.size(FILE));
    }

    /** A member halts after a failed sync; the next process reads from the cache what is not on the disk. */
    @Test
    void entryWhoseSyncFailed_isOnTheDiskOnceTheLogWasOpenedAgain() throws IOException {
        WriteAheadLog wal = open();
        wal.append(List.of(RaftEntry.noop(1, 1)), 0);
        disk.failIn(2);
        assertThrows(DiskError.class, () -> wal.append(List.of(RaftEntry.noop(2, 1)), 0));
        assertEquals(2, open().persistentState().entries().size());
        disk.losePower(new SplittableRandom(1));
        assertEquals(2, open().persistentState().entries().size());
    }

    private WriteAheadLog open() throws IOException {
        return WriteAheadLog.open(disk, "a", 1 << 20);
    }
}
