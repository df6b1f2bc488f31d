package io.wgfabric.simulation.internal.machine;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.TestClusterException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A host in a test network, with an address, a disk and one process under test. Methods block and throw {@link
 * TestClusterException} on failure. They are thread-safe, but inject only one fault at a time.
 */
public abstract class TestHost {
    protected static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(60);

    private final String name;
    private final String tempPrefix;
    private final AtomicInteger tempFileCounter = new AtomicInteger();

    protected TestHost(String name, String tempPrefix) {
        this.name = name;
        this.tempPrefix = tempPrefix;
    }

    public final String name() {
        return name;
    }

    /** Returns the machine's underlay address. */
    public abstract Address address();

    /** Runs a command and waits up to one minute for it to exit. */
    public abstract ExternalCommandRunner.Result run(List<String> command);

    /** Runs the main executable as a one-off command, such as {@code fabric status}, and waits for it to exit. */
    public abstract ExternalCommandRunner.Result runProgram(List<String> arguments);

    /**
     * Makes {@link #start} run this command with these environment variables, instead of the main executable. Call it
     * before the first start.
     */
    public abstract void setApplication(List<String> command, Map<String, String> environment);

    /** Starts the program under test on this machine. Keeps files from earlier runs. Does not wait for readiness. */
    public abstract void start(Map<String, String> environment, List<String> arguments);

    /** Returns the exit status of the process under test. Empty while it is running, and 0 before the first start. */
    public abstract OptionalInt exitStatus();

    /** Returns the PID of the process under test, as seen inside the machine. */
    public abstract long pid();

    /** Returns the output of the process under test since it was last started. */
    public abstract String output();

    /** Returns the least time to leave between two polls of {@link #output} or {@link #exitStatus}. */
    public Duration minPollInterval() {
        return Duration.ZERO;
    }

    /** Returns the contents of a file, or an empty string if it does not exist. */
    public abstract String readFile(String file);

    /** Kills the process under test with SIGKILL and waits for it to exit. */
    public abstract void kill();

    /** Freezes the process under test to simulate a hang. Connections stay open. */
    public abstract void pause();

    public abstract void unpause();

    public abstract void disconnect();

    /** Reconnects the machine to the network with the same address. */
    public abstract void reconnect();

    /** Sets the machine's CPU scheduling weight, if supported. A high weight keeps it responsive on a busy host. */
    public void setCpuWeight(int weight) {}

    public final boolean isRunning() {
        return exitStatus().isEmpty();
    }

    /** Waits for the process under test to exit and returns its exit status. */
    public final int awaitExit() {
        Await.until("the main process of " + name + " to exit", () -> !isRunning());
        return exitStatus().orElseThrow();
    }

    public final ExternalCommandRunner.Result run(String... command) {
        return run(List.of(command));
    }

    public final ExternalCommandRunner.Result runChecked(String... command) {
        return ExternalCommandRunner.runChecked(run(command), List.of(command));
    }

    /** Runs a shell script with positional arguments and returns its stripped output. Throws if it fails. */
    public final String sh(String script, Object... arguments) {
        ExternalCommandRunner.Result result =
                run(ExternalCommandRunner.args("sh", "-ec", script, name, ExternalCommandRunner.args(arguments)));
        return ExternalCommandRunner.runChecked(result, script.lines().limit(1).toList())
                .out()
                .strip();
    }

    /** Returns an unused path for a temporary file that is deleted with the machine. */
    public final String newTempPath() {
        return tempPrefix + "-" + tempFileCounter.incrementAndGet();
    }

    public final List<NetworkInterfaceInfo> interfaces() {
        return NetworkInterfaceInfo.parse(runChecked("ip", "-j", "addr").out());
    }

    /**
     * Pings each target twice and returns those that do not reply within 0.5 s. The rate is limited to 100 pings per
     * second, because each ping passes through WireGuard four times and more would only queue for the CPU.
     */
    public final Set<Address> unreachable(Collection<Address> targets) {
        ExternalCommandRunner.Result result =
                run(ExternalCommandRunner.args("fping", "-a", "-r1", "-B1", "-t500", "-i10", targets));
        // Exit status 1 means that some targets are unreachable.
        if (result.status() > 1) {
            throw new TestClusterException("fping failed on " + name + ": " + result.reason());
        }
        Set<Address> unreachable = new TreeSet<>(targets);
        result.out().lines().map(Address::parse).forEach(unreachable::remove);
        return unreachable;
    }

    public final boolean reaches(Address... targets) {
        return unreachable(List.of(targets)).isEmpty();
    }

    /** Pings the target every 50 ms until it replies, and returns the elapsed time. */
    public final Duration awaitPing(Address target) {
        return Await.until(
                "a ping reply from " + target + " to " + name,
                () -> run("fping", "-r20", "-B1", "-t50", target.toString()).ok());
    }

    @Override
    public final String toString() {
        return name;
    }
}
