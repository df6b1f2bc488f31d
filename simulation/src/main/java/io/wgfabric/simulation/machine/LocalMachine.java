package io.wgfabric.simulation.machine;

import io.wgfabric.api.Address;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** A machine whose programs are processes of this one. By itself it has a loopback address, and no cable. */
public class LocalMachine extends Machine {
    private final Network network;
    private final Address address;
    private final Path disk;
    private volatile List<String> program = List.of();
    private volatile List<String> wrapper = List.of();
    private volatile @Nullable Process process;
    private volatile long printedBefore;
    private volatile boolean paused;

    protected LocalMachine(Network network, String name, Address address) {
        super(name, network.folder().resolve(name).toString());
        this.network = network;
        this.address = address;
        disk = Trees.create(network.folder().resolve("disks").resolve(name));
    }

    @Override
    public Address address() {
        return address;
    }

    /** Returns a folder that is this machine's alone. */
    public final Path disk() {
        return disk;
    }

    /** Returns the data folder of its program, which finds it in {@code FABRIC_DATA} and makes it. */
    public final Path data() {
        return disk.resolve("data");
    }

    /** Returns the file with the output of all starts of its program. */
    public final Path log() {
        return network.logs().resolve(name() + ".log");
    }

    /** Sets its program: the words before the arguments. */
    public final void install(List<String> command) {
        program = List.copyOf(command);
    }

    /** Sets a command that prepares each start of its program, and then becomes the program. */
    public final void wrap(List<String> command) {
        wrapper = List.copyOf(command);
    }

    /** Returns the command that runs another one on this machine, and becomes it. */
    protected List<String> enter(List<String> command) {
        return Shell.words("env", "FABRIC_DATA=" + data(), command);
    }

    @Override
    public final Shell.Result run(List<String> command) {
        return run(LIMIT, Map.of(), command);
    }

    public final Shell.Result run(Duration limit, Map<String, String> environment, List<String> command) {
        return Shell.finish(network.launch(() -> Shell.start(environment, enter(command))), limit, command);
    }

    @Override
    public final Shell.Result runProgram(List<String> arguments) {
        return run(Shell.words(program, arguments));
    }

    /** Starts one more program, which goes on until it is ended, at the latest with the network. */
    public final Process spawn(Map<String, String> environment, Path log, List<String> command) {
        return network.launch(() -> Shell.start(environment, log, enter(command)));
    }

    /** Starts one more program, whose input and output are the streams of the process; its errors go to a log. */
    public final Process converse(List<String> command) {
        Path errors = network.logs().resolve(name() + "-helpers.log");
        return network.launch(() -> Shell.converse(Map.of(), errors, enter(command)));
    }

    @Override
    public final synchronized void start(Map<String, String> environment, List<String> arguments) {
        if (isRunning()) {
            throw new LabException("the program of " + this + " runs already");
        }
        note("starts");
        printedBefore = log().toFile().length();
        paused = false;
        process = spawn(environment, log(), Shell.words(wrapper, program, arguments));
    }

    /** Writes into the log what was done to this machine. */
    public final void note(String what) {
        Trees.append(log(), "#### " + Instant.now() + " " + what + "\n");
    }

    /** Returns the process of its program's last start. */
    public final Process process() {
        return Objects.requireNonNull(process, "the program was never started");
    }

    @Override
    public final OptionalInt exitStatus() {
        Process last = process;
        return last == null
                ? OptionalInt.of(0)
                : last.isAlive() ? OptionalInt.empty() : OptionalInt.of(last.exitValue());
    }

    @Override
    public final long pid() {
        return process().pid();
    }

    @Override
    public final String output() {
        return Trees.read(log(), printedBefore);
    }

    /** Returns the path at which this process finds a file of the running program, which may have mounts of its own. */
    public final Path seen(Path file) {
        return Path.of("/proc/" + pid() + "/root" + file);
    }

    @Override
    public String read(String file) {
        return Trees.read(Path.of(file), 0);
    }

    @Override
    public final void kill() {
        note("kill -9");
        Shell.awaitEnd(process().destroyForcibly());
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

    /** Returns whether its program runs and is not frozen. */
    public final boolean isAwake() {
        return isRunning() && !paused;
    }

    private void signal(String which) {
        if (isRunning()) {
            note("kill -" + which);
            Shell.run("sh", "-c", "kill -" + which + " " + pid());
        }
    }

    @Override
    public void cut() {
        throw new LabException(this + " is a plain process and has no cable: take network namespaces or containers");
    }

    @Override
    public void heal() {}
}
