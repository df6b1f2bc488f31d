package io.wgfabric.simulation.machine;

import io.wgfabric.api.Address;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A machine of a test, with an address, a disk, and one program that serves. Blocking; thread-safe, one fault at a
 * time. What cannot be done is a {@link LabException}.
 */
public abstract class Machine {
    /** The longest time of a command, where a caller names none. */
    protected static final Duration LIMIT = Duration.ofSeconds(60);

    private final String name;
    private final String scratch;
    private final AtomicInteger files = new AtomicInteger();

    /** @param scratch the beginning of the paths of temporary files, as the machine sees them */
    protected Machine(String name, String scratch) {
        this.name = name;
        this.scratch = scratch;
    }

    public final String name() {
        return name;
    }

    /** Returns its address below the overlay. */
    public abstract Address address();

    /** Runs a command to its end, for at most a minute. */
    public abstract Shell.Result run(List<String> command);

    /** Runs its program once more, to its end, as an operator does who types {@code fabric status}. */
    public abstract Shell.Result runProgram(List<String> arguments);

    /** Starts its program, with the disk as the last one left it; does not wait until it serves. */
    public abstract void start(Map<String, String> environment, List<String> arguments);

    /** Returns the exit status of its program; empty while that runs, and 0 before the first start. */
    public abstract OptionalInt exitStatus();

    /** Returns the process id of its program, as the machine sees it. */
    public abstract long pid();

    /** Returns what its program has printed since its last start. */
    public abstract String output();

    /** Returns the text of a file; empty if there is none. */
    public abstract String read(String file);

    /** Ends its program as {@code kill -9} does, and waits until it is gone. */
    public abstract void kill();

    /** Freezes its program, as if it hung; its connections stay open. */
    public abstract void pause();

    public abstract void unpause();

    /** Pulls its cable. */
    public abstract void cut();

    /** Plugs it in again; its address is the same. */
    public abstract void heal();

    /**
     * Gives it the weight of this many machines for when there are too few processors, where the kind of machine has
     * weights. Among a hundred nodes on two processors an answer may come late though the fabric does all it should.
     */
    public void favour(int machines) {}

    public final boolean isRunning() {
        return exitStatus().isEmpty();
    }

    /** Waits until its program has ended, and returns the exit status. */
    public final int awaitEnd() {
        Await.until("the program of " + name + " ends", () -> !isRunning());
        return exitStatus().orElseThrow();
    }

    public final Shell.Result run(String... command) {
        return run(List.of(command));
    }

    /** Runs a command that must succeed. */
    public final Shell.Result require(String... command) {
        return Shell.require(run(command), List.of(command));
    }

    /** Runs a script that must succeed, with {@code $1} and so on; returns its output, stripped. */
    public final String sh(String script, Object... arguments) {
        Shell.Result result = run(Shell.words("sh", "-ec", script, name, Shell.words(arguments)));
        return Shell.require(result, script.lines().limit(1).toList()).out().strip();
    }

    /** Returns the path of a file that does not exist yet and goes away with the machine. */
    public final String newFile() {
        return scratch + "-" + files.incrementAndGet();
    }

    public final List<LabInterface> interfaces() {
        return LabInterface.parse(require("ip", "-j", "addr").out());
    }

    /**
     * Returns the targets that answer neither of two echo requests in half a second. One process asks a hundred a
     * second: an echo takes four passes through WireGuard, so more of them would only wait for a processor.
     */
    public final Set<Address> unreachable(Collection<Address> targets) {
        Shell.Result result = run(Shell.words("fping", "-a", "-r1", "-B1", "-t500", "-i10", targets));
        // Status 1 says that some do not answer.
        if (result.status() > 1) {
            throw new LabException("fping on " + name + " failed: " + result.reason());
        }
        Set<Address> silent = new TreeSet<>(targets);
        result.out().lines().map(Address::parse).forEach(silent::remove);
        return silent;
    }

    public final boolean reaches(Address... targets) {
        return unreachable(List.of(targets)).isEmpty();
    }

    /** Waits for the first answer of a target, which is asked every 50 ms; returns how long that took. */
    public final Duration awaitAnswer(Address target) {
        return Await.until(
                target + " answers " + name,
                () -> run("fping", "-r20", "-B1", "-t50", target.toString()).ok());
    }

    @Override
    public final String toString() {
        return name;
    }
}
