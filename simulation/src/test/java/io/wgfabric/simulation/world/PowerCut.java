package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.raft.RaftEffects;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.SnapshotMeta;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import io.wgfabric.jgroups.wal.SnapshotStore;
import io.wgfabric.jgroups.wal.WriteAheadLog;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Shows what a power failure leaves of a real directory: each time the log says that something is on the disk, the
 * block device below its file system is copied as it is, and the copy is mounted and read. This needs a root that may
 * mount. An instance is made by name, as of {@link Hunt}.
 */
public final class PowerCut implements Function<long[], String> {
    private static final long DEVICE_BYTES = 32L << 20;
    private static final String OWNER = "power/a";
    private static final VoterConfiguration ALONE = VoterConfiguration.of(List.of("a"));

    /** A file system in a file, mounted while this is open. */
    private record Mounted(Path folder) implements AutoCloseable {
        static Mounted of(Path device, Path folder) throws IOException {
            Files.createDirectories(folder);
            // Without this the kernel would sync by itself every 5 s.
            Shell.runChecked("mount", "-t", "ext4", "-o", "loop,commit=300", device.toString(), folder.toString());
            return new Mounted(folder);
        }

        WriteAheadLog open() throws IOException {
            return WriteAheadLog.open(folder.resolve("raft"), OWNER);
        }

        @Override
        public void close() {
            Shell.runChecked("umount", folder.toString());
        }
    }

    /** Returns whether this user may mount a file in which a file system is. */
    static boolean isPossible() {
        return Shell.isInstalled("mkfs.ext4") && Shell.run("losetup", "--find").ok();
    }

    /** Returns what was said to be on the disk and is not, or nothing. */
    @Override
    public String apply(long[] unused) {
        try {
            Path folder = Files.createTempDirectory("fabric-power-cut");
            try {
                return cut(folder, folder.resolve("device"));
            } finally {
                TestFiles.deleteRecursively(folder);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String cut(Path folder, Path device) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(device.toFile(), "rw")) {
            file.setLength(DEVICE_BYTES);
        }
        Shell.runChecked("mkfs.ext4", "-q", device.toString());
        try (Mounted disk = Mounted.of(device, folder.resolve("disk"));
                WriteAheadLog wal = disk.open()) {
            wal.saveHardState(new RaftEffects.HardState(7, "b"));
            String missing = missing(
                    "the vote",
                    folder,
                    left -> "b".equals(left.persistentState().vote()));
            for (long index = 1; index <= 2 && missing.isEmpty(); index++) {
                wal.append(List.of(RaftEntry.noop(index, 7)), 0);
                int entries = (int) index;
                missing = missing(
                        "entry " + index,
                        folder,
                        left -> left.persistentState().entries().size() == entries);
            }
            if (missing.isEmpty()) {
                wal.snapshots().write(new SnapshotMeta(2, 7, ALONE), new byte[10_000]);
                missing = missing("the snapshot", folder, PowerCut::hasSnapshot);
            }
            return missing;
        }
    }

    private static String missing(String what, Path folder, Predicate<WriteAheadLog> there) throws IOException {
        Path copy = folder.resolve("copy");
        Files.copy(folder.resolve("device"), copy, StandardCopyOption.REPLACE_EXISTING);
        try (Mounted left = Mounted.of(copy, folder.resolve("left"));
                WriteAheadLog wal = left.open()) {
            return there.test(wal) ? "" : what + " is not on the disk";
        } catch (IOException e) {
            return what + " is not on the disk: " + e.getMessage();
        }
    }

    private static boolean hasSnapshot(WriteAheadLog wal) {
        SnapshotStore.StoredSnapshot newest = wal.snapshots().latest();
        try {
            return newest != null && wal.snapshots().read(newest).length == 10_000;
        } catch (IOException e) {
            return false;
        }
    }
}
