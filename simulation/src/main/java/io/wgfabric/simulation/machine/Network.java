package io.wgfabric.simulation.machine;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Makes machines that reach each other. All of them go away with {@link #close}, also when this process ends before;
 * only their logs stay. Thread-safe.
 */
public abstract class Network implements AutoCloseable {
    /** The folder in which a test's logs stay, where it names none. */
    public static final Path LOGS = Path.of("target", "logs");

    private final Path folder = Trees.temporary(Trees.TEMPORARY, "fabric-lab-");
    private final Path logs;
    private final List<Process> processes = new ArrayList<>();
    private boolean closed;

    /** @param logs the folder in which this network makes one for its logs */
    protected Network(Path logs) {
        this.logs = Trees.temporary(logs, "fabric-logs-");
    }

    /** Returns a network of plain processes. Each has an address of its own, since Linux answers at all of 127.0.0.0/8. */
    public static Network loopback(Path logs) {
        Prefix subnet = Prefix.parse("127." + ThreadLocalRandom.current().nextInt(1, 255) + ".0.0/16");
        AtomicInteger next = new AtomicInteger(ThreadLocalRandom.current().nextInt(250) << 8);
        Network network = new Network(logs) {
            @Override
            public Machine add(String name, Role role, int number) {
                return new LocalMachine(this, name, subnet.at(next.incrementAndGet()));
            }
        };
        network.closeAtExit();
        return network;
    }

    /**
     * Adds a machine for a node; nothing runs on it yet.
     *
     * @param name short, unique in this network, of letters and digits
     * @param number counts the machines of this role, from 1
     */
    public abstract Machine add(String name, Role role, int number);

    /** Returns the address of such a machine in a subnet: those of managers from .0.11, those of peers from .1.1. */
    protected static Address address(Prefix subnet, Role role, int number) {
        return subnet.at((role == Role.MGMT ? 10L : 256L) + number);
    }

    /** Returns the name that marks all that this network makes. */
    public String id() {
        return String.valueOf(folder.getFileName());
    }

    /** Returns a temporary folder that goes away with the network; only its owner enters. */
    public final Path folder() {
        return folder;
    }

    public final Path logs() {
        return logs;
    }

    /** Returns what a closed network should have taken with it but did not. */
    public List<String> leftovers() {
        return Files.exists(folder) ? List.of(folder.toString()) : List.of();
    }

    /** Removes what the kind of machine has beside processes and files. */
    protected void removeMachines() {}

    protected final void closeAtExit() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "lab-removal"));
    }

    protected final synchronized void requireOpen() {
        if (closed) {
            throw new LabException("the lab is closed");
        }
    }

    /** Starts a process, unless the removal has begun. */
    final synchronized Process launch(Supplier<Process> start) {
        requireOpen();
        processes.removeIf(each -> !each.isAlive());
        Process process = start.get();
        processes.add(process);
        return process;
    }

    /** Ends every program of its machines, and removes all that was made. Repeatable. */
    @Override
    public final synchronized void close() {
        if (!closed) {
            closed = true;
            processes.forEach(Process::destroyForcibly);
            processes.forEach(Shell::awaitEnd);
            removeMachines();
            Trees.delete(folder);
        }
    }
}
