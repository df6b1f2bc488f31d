package io.wgfabric.simulation.internal.machine;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.TestClusterException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** A test machine whose programs run as local child processes. By default it has only a loopback address. */
public class LocalTestHost extends TestHost {
    private final TestNetwork network;
    private final Address address;
    private final Path disk;
    private volatile List<String> mainCommand = List.of();
    private volatile List<String> application = List.of();
    private volatile Map<String, String> applicationEnvironment = Map.of();
    private volatile List<String> wrapper = List.of();
    private volatile @Nullable Process process;
    private volatile long outputOffset;
    private volatile boolean paused;

    protected LocalTestHost(TestNetwork network, String name, Address address) {
        super(name, network.directory().resolve(name).toString());
        this.network = network;
        this.address = address;
        disk = TestFileUtils.createDirectories(
                network.directory().resolve("disks").resolve(name));
    }

    @Override
    public Address address() {
        return address;
    }

    /** Returns the directory that serves as this test machine's disk. */
    public final Path disk() {
        return disk;
    }

    /** Returns the node's data directory. The process under test creates it at the path in {@code FABRIC_DATA}. */
    public final Path dataDirectory() {
        return disk.resolve("data");
    }

    /** Returns the log file, which accumulates the output of the process under test across restarts. */
    public final Path logFile() {
        return network.logDirectory().resolve(name() + ".log");
    }

    /** Sets the command that runs the program under test. {@link #start} appends the arguments. */
    public final void setCommand(List<String> command) {
        mainCommand = List.copyOf(command);
    }

    @Override
    public final void setApplication(List<String> command, Map<String, String> environment) {
        application = List.copyOf(command);
        applicationEnvironment = Map.copyOf(environment);
    }

    /**
     * Sets a wrapper command for starting the process under test. The wrapper runs on every start and must exec that
     * process.
     */
    public final void setWrapper(List<String> command) {
        wrapper = List.copyOf(command);
    }

    public final List<String> wrapper() {
        return wrapper;
    }

    /** Wraps a command so that it is exec'd inside this machine. */
    protected List<String> wrapCommand(List<String> command) {
        return ExternalCommandRunner.args("env", "FABRIC_DATA=" + dataDirectory(), command);
    }

    @Override
    public final ExternalCommandRunner.Result run(List<String> command) {
        return run(COMMAND_TIMEOUT, Map.of(), command);
    }

    public final ExternalCommandRunner.Result run(
            Duration timeout, Map<String, String> environment, List<String> command) {
        return ExternalCommandRunner.awaitResult(
                network.launch(() -> ExternalCommandRunner.start(environment, wrapCommand(command))), timeout, command);
    }

    @Override
    public final ExternalCommandRunner.Result runProgram(List<String> arguments) {
        return run(ExternalCommandRunner.args(mainCommand, arguments));
    }

    /** Starts the program under test in the background, in addition to the node. */
    public final Process spawnProgram(Path log, List<String> arguments) {
        return spawn(Map.of(), log, ExternalCommandRunner.args(mainCommand, arguments));
    }

    /** Starts a background process that runs until it is terminated or the network is closed. */
    public final Process spawn(Map<String, String> environment, Path log, List<String> command) {
        return network.launch(() -> ExternalCommandRunner.start(environment, log, wrapCommand(command)));
    }

    /** Starts a background process with piped standard input and output. Standard error goes to a log file. */
    public final Process spawnPiped(List<String> command) {
        Path errorLog = network.logDirectory().resolve(name() + "-helpers.log");
        return network.launch(() -> ExternalCommandRunner.startPiped(Map.of(), errorLog, wrapCommand(command)));
    }

    @Override
    public final synchronized void start(Map<String, String> environment, List<String> arguments) {
        if (isRunning()) {
            throw new TestClusterException("main process of " + this + " is already running");
        }
        logEvent("Starting");
        outputOffset = logFile().toFile().length();
        paused = false;
        Map<String, String> variables = new HashMap<>(applicationEnvironment);
        variables.putAll(environment);
        List<String> command = application.isEmpty() ? mainCommand : application;
        process = spawn(variables, logFile(), ExternalCommandRunner.args(wrapper, command, arguments));
    }

    /** Appends a timestamped test event to the machine's log. */
    public final void logEvent(String message) {
        TestFileUtils.append(logFile(), "#### " + Instant.now() + " " + message + "\n");
    }

    /** Returns the most recently started process under test. */
    public final Process process() {
        return Objects.requireNonNull(process, "main process was never started");
    }

    @Override
    public final OptionalInt exitStatus() {
        Process current = process;
        return current == null
                ? OptionalInt.of(0)
                : current.isAlive() ? OptionalInt.empty() : OptionalInt.of(current.exitValue());
    }

    @Override
    public final long pid() {
        return process().pid();
    }

    @Override
    public final String output() {
        return TestFileUtils.read(logFile(), outputOffset);
    }

    /** Converts a file path on this test machine to a path that this JVM can open. */
    public final Path hostPath(Path file) {
        return Path.of("/proc/" + pid() + "/root" + file);
    }

    @Override
    public String readFile(String file) {
        return TestFileUtils.read(Path.of(file), 0);
    }

    @Override
    public final void kill() {
        logEvent("kill -9");
        ExternalCommandRunner.awaitExit(process().destroyForcibly());
    }

    @Override
    public final void pause() {
        signal("STOP");
        paused = true;
    }

    @Override
    public final void unpause() {
        paused = false;
        signal("CONT");
    }

    /** Returns whether the process under test is running and not paused. */
    public final boolean isActive() {
        return isRunning() && !paused;
    }

    private void signal(String signalName) {
        if (isRunning()) {
            logEvent("kill -" + signalName);
            ExternalCommandRunner.run("sh", "-c", "kill -" + signalName + " " + pid());
        }
    }

    @Override
    public void disconnect() {
        throw new TestClusterException(
                "cannot disconnect " + this + ": it is a plain process; use network namespaces or containers");
    }

    @Override
    public void reconnect() {}
}
