package io.wgfabric.simulation.internal.netns;

import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.simulation.TestClusterException;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Records each test network on this host and its owner process, in one file per network. This allows the resources of a
 * killed process to be removed without touching running networks or unrelated namespaces.
 */
final class TestNetworkRegistry {
    private static final Path DIRECTORY = Path.of("/run/fabric-lab");

    /**
     * The index of the process start time in {@code /proc/PID/stat}. Counting starts after the process name. This is
     * field 22 in proc(5).
     */
    private static final int START_FIELD = 19;

    private TestNetworkRegistry() {}

    /** A test network whose owner process has exited. */
    record AbandonedNetwork(TestNetworkNamePrefix id, Path directory) {}

    static void add(TestNetworkNamePrefix id, Path directory) {
        try {
            Files.createDirectories(DIRECTORY);
            Files.writeString(
                    DIRECTORY.resolve(id.toString()),
                    startTime(id.pid()).orElse("?") + "\n" + directory.toAbsolutePath() + "\n");
        } catch (IOException e) {
            throw new TestClusterException("cannot write " + DIRECTORY + ": " + FileErrors.reason(e), e);
        }
    }

    /** Unregisters a test network, and deletes the registry directory if no other network remains. */
    static void remove(TestNetworkNamePrefix id) {
        try {
            Files.deleteIfExists(DIRECTORY.resolve(id.toString()));
            if (ids().isEmpty()) {
                Files.deleteIfExists(DIRECTORY);
            }
        } catch (DirectoryNotEmptyException e) {
            // Another lab has just registered.
        } catch (IOException e) {
            throw new TestClusterException(
                    "cannot remove this test network's registration from " + DIRECTORY + ": " + FileErrors.reason(e),
                    e);
        }
    }

    static List<AbandonedNetwork> abandoned() {
        List<AbandonedNetwork> labs = new ArrayList<>();
        for (TestNetworkNamePrefix id : ids()) {
            try {
                List<String> lines = Files.readAllLines(DIRECTORY.resolve(id.toString()));
                if (lines.size() == 2 && !startTime(id.pid()).equals(Optional.of(lines.get(0)))) {
                    labs.add(new AbandonedNetwork(id, Path.of(lines.get(1))));
                }
            } catch (NoSuchFileException e) {
                // The lab was removed concurrently.
            } catch (IOException e) {
                throw new TestClusterException(
                        "cannot read " + DIRECTORY.resolve(id.toString()) + ": " + FileErrors.reason(e), e);
            }
        }
        return labs;
    }

    private static List<TestNetworkNamePrefix> ids() {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.flatMap(file -> TestNetworkNamePrefix.parse(String.valueOf(file.getFileName())).stream())
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (IOException e) {
            throw new TestClusterException("cannot list " + DIRECTORY + ": " + FileErrors.reason(e), e);
        }
    }

    /** Returns the start time of a process, in ticks since boot. This distinguishes processes that reuse a PID. */
    private static Optional<String> startTime(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return Optional.of(fields[START_FIELD]);
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
