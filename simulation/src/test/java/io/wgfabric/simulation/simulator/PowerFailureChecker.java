package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.wal.SnapshotStore;
import io.wgfabric.raft.wal.WriteAheadLog;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import io.wgfabric.simulation.machine.TestFileUtils;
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
 * Checks that the write-ahead log survives a power failure on a real file system. After each acknowledged write, it
 * copies the underlying block device, mounts the copy and reads it. Requires root with permission to mount. Like
 * {@link SimulationSeedSearcher}, it is instantiated reflectively.
 */
public final class PowerFailureChecker implements Function<long[], String> {
    private static final long DEVICE_BYTES = 32L << 20;
    private static final String OWNER = "power/a";
    private static final VoterConfiguration SINGLE_VOTER = VoterConfiguration.of(List.of("a"));

    private record LoopMount(Path directory) implements AutoCloseable {
        static LoopMount of(Path device, Path directory) throws IOException {
            Files.createDirectories(directory);
            // By default, the kernel would commit the journal every 5 s.
            ExternalCommandRunner.runChecked(
                    "mount", "-t", "ext4", "-o", "loop,commit=300", device.toString(), directory.toString());
            return new LoopMount(directory);
        }

        WriteAheadLog open() throws IOException {
            return WriteAheadLog.open(directory.resolve("raft"), OWNER);
        }

        @Override
        public void close() {
            ExternalCommandRunner.runChecked("umount", directory.toString());
        }
    }

    static boolean isSupported() {
        return ExternalCommandRunner.isInstalled("mkfs.ext4")
                && ExternalCommandRunner.run("losetup", "--find").ok();
    }

    /**
     * Checks that no acknowledged write is lost in a power failure. Returns a description of the first lost write, or
     * an empty string.
     */
    @Override
    public String apply(long[] unused) {
        try {
            Path directory = Files.createTempDirectory("fabric-power-cut");
            try {
                return check(directory, directory.resolve("device"));
            } finally {
                TestFileUtils.deleteRecursively(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String check(Path directory, Path device) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(device.toFile(), "rw")) {
            file.setLength(DEVICE_BYTES);
        }
        ExternalCommandRunner.runChecked("mkfs.ext4", "-q", device.toString());
        try (LoopMount disk = LoopMount.of(device, directory.resolve("disk"));
                WriteAheadLog wal = disk.open()) {
            wal.saveHardState(new RaftStepOutput.HardState(7, "b"));
            String failure = checkDurable(
                    "the vote",
                    directory,
                    log -> "b".equals(log.persistentState().vote()));
            for (long index = 1; index <= 2 && failure.isEmpty(); index++) {
                wal.append(List.of(RaftEntry.noop(index, 7)), 0);
                int entries = (int) index;
                failure = checkDurable(
                        "entry " + index,
                        directory,
                        log -> log.persistentState().entries().size() == entries);
            }
            if (failure.isEmpty()) {
                wal.snapshots().write(new SnapshotMeta(2, 7, SINGLE_VOTER), new byte[10_000]);
                failure = checkDurable("the snapshot", directory, PowerFailureChecker::hasSnapshot);
            }
            return failure;
        }
    }

    private static String checkDurable(String description, Path directory, Predicate<WriteAheadLog> isPresent)
            throws IOException {
        Path copy = directory.resolve("copy");
        Files.copy(directory.resolve("device"), copy, StandardCopyOption.REPLACE_EXISTING);
        try (LoopMount recovered = LoopMount.of(copy, directory.resolve("left"));
                WriteAheadLog wal = recovered.open()) {
            return isPresent.test(wal) ? "" : description + " was lost in the power failure";
        } catch (IOException e) {
            return description + " cannot be recovered after the power failure: " + e.getMessage();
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
