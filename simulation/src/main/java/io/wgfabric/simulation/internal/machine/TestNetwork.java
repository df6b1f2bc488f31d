package io.wgfabric.simulation.internal.machine;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.simulation.TestClusterException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Creates test machines that can reach each other. The machines are removed by {@link #close} or on JVM shutdown; only
 * their logs remain. Thread-safe.
 */
public abstract class TestNetwork implements AutoCloseable {
    public static final Path DEFAULT_LOG_DIRECTORY = Path.of("target", "logs");

    private final Path directory = TestFileUtils.createTempDirectory(TestFileUtils.TEMP_DIRECTORY, "fabric-lab-");
    private final Path logDirectory;
    private final List<Process> processes = new ArrayList<>();
    private boolean closed;

    protected TestNetwork(Path logDirectory) {
        this.logDirectory = TestFileUtils.createTempDirectory(logDirectory, "fabric-logs-");
    }

    /** Returns a network of plain processes, each with its own loopback address in 127.0.0.0/8. */
    public static TestNetwork loopback(Path logDirectory) {
        Prefix subnet = Prefix.parse("127." + ThreadLocalRandom.current().nextInt(1, 255) + ".0.0/16");
        AtomicInteger lastHost = new AtomicInteger(ThreadLocalRandom.current().nextInt(250) << 8);
        TestNetwork network = new TestNetwork(logDirectory) {
            @Override
            public TestHost add(String name, NodeRole role, int number) {
                return new LocalTestHost(this, name, subnet.at(lastHost.incrementAndGet()));
            }
        };
        network.closeOnShutdown();
        return network;
    }

    /**
     * Adds a machine for a node. {@code name} must be short and alphanumeric. {@code number} is the node's 1-based
     * index among the nodes with the same role.
     */
    public abstract TestHost add(String name, NodeRole role, int number);

    /** Returns a machine's address in the subnet. Managers start at .0.11 and peers at .1.1. */
    protected static Address address(Prefix subnet, NodeRole role, int number) {
        return subnet.at((role == NodeRole.MGMT ? 10L : 256L) + number);
    }

    /** Returns the ID that labels all resources of this network. */
    public String id() {
        return String.valueOf(directory.getFileName());
    }

    /** Returns a temporary directory, accessible only to its owner, that is deleted with the network. */
    public final Path directory() {
        return directory;
    }

    public final Path logDirectory() {
        return logDirectory;
    }

    /** Returns the resources that still exist although the network was closed. */
    public List<String> leakedResources() {
        return Files.exists(directory) ? List.of(directory.toString()) : List.of();
    }

    /** Cleans up the test machines when the network is closed. This class already handles processes and files. */
    protected void removeMachines() {}

    protected final void closeOnShutdown() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "lab-removal"));
    }

    protected final synchronized void requireOpen() {
        if (closed) {
            throw new TestClusterException("test network is closed");
        }
    }

    final synchronized Process launch(Supplier<Process> starter) {
        requireOpen();
        processes.removeIf(child -> !child.isAlive());
        Process process = starter.get();
        processes.add(process);
        return process;
    }

    /** Kills all processes and removes all resources of this network. Idempotent. */
    @Override
    public final synchronized void close() {
        if (!closed) {
            closed = true;
            processes.forEach(Process::destroyForcibly);
            processes.forEach(ExternalCommandRunner::awaitExit);
            removeMachines();
            TestFileUtils.deleteRecursively(directory);
        }
    }
}
