package io.wgfabric.lab;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The namespaces that isolate {@code fabric lab} from the host. The command runs itself again in new network, mount and
 * PID namespaces and, unless the user is root, in a user namespace.
 *
 * <p>The inner process keeps its files in memory and exits when the outer process does. The kernel then removes all
 * processes, interfaces and files of the lab, so not even {@code kill -9} leaves anything behind.
 *
 * @param hostTempDirectory the outer process's temporary directory, which outlives the sandbox
 * @param uiPort the loopback port on which the outer process forwards the web UI, or 0 without {@code --keep}
 */
record LabSandbox(Path hostTempDirectory, int uiPort) {
    /** The sandbox's private directory. It is not under {@code /run}, which each node replaces with its own. */
    static final Path DIRECTORY = Path.of("/dev/shm/fabric-lab");

    static final Path CONTROL_SOCKET = DIRECTORY.resolve("control.sock");
    static final Path UI_SOCKET = DIRECTORY.resolve("ui.sock");

    private static final String TEMP_VARIABLE = "FABRIC_LAB_HOST_TMPDIR";
    private static final String PORT_VARIABLE = "FABRIC_LAB_UI_PORT";
    private static final int STOP_TIMEOUT_SECONDS = 30;

    /**
     * The sandbox's init process. 'ip netns' needs a writable /run and /etc. An overlay cannot replace the copy of
     * /etc, because a user namespace may not overlay a directory that contains mounts. The shell does not exec the
     * command, because it must reap orphans.
     */
    private static final String INIT_SCRIPT = """
            mount -t tmpfs -o mode=755 tmpfs /run
            mount -t tmpfs tmpfs /dev/shm
            mkdir -m 700 "$0"
            mkdir /run/etc
            cp -a /etc/. /run/etc 2>/dev/null || :
            rm -rf /run/etc/netns
            mount --bind /run/etc /etc
            "$@" || exit
            """;

    /** Returns the sandbox in which this process runs, or empty for the outer process. */
    static Optional<LabSandbox> current() {
        return Optional.ofNullable(System.getenv(PORT_VARIABLE))
                .map(port -> new LabSandbox(
                        Path.of(Objects.requireNonNull(System.getenv(TEMP_VARIABLE))), Integer.parseInt(port)));
    }

    static boolean isRoot() {
        return ExternalCommandRunner.runChecked("id", "-u").out().strip().equals("0");
    }

    /** Wraps a command to run in a new sandbox. A new session leaves Ctrl-C to the outer process. */
    static List<String> wrap(List<String> command) {
        return args(
                List.of("setsid", "unshare"),
                isRoot() ? List.of() : List.of("--user", "--map-root-user"),
                List.of("--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"),
                args("sh", "-ec", INIT_SCRIPT, DIRECTORY),
                command);
    }

    /** Converts a path in a sandbox to a path outside it, given a process in the sandbox's mount namespace. */
    static Path fromHost(long pid, Path path) {
        return Path.of("/proc/" + pid + "/root" + path);
    }

    /** Runs the lab in a new sandbox and returns its exit status. */
    static int run(DemoClusterOptions options) throws IOException, InterruptedException {
        try (ServerSocketChannel ui = ServerSocketChannel.open()) {
            int port = options.keep()
                    ? ui.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                            .socket()
                            .getLocalPort()
                    : 0;
            Process sandbox = start(options, port);
            if (options.keep()) {
                SocketRelay.start(ui, () -> UnixDomainSocketAddress.of(fromHost(sandbox.pid(), UI_SOCKET)));
            }
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(sandbox), "lab-interrupted"));
            return sandbox.waitFor();
        }
    }

    private static Process start(DemoClusterOptions options, int uiPort) throws IOException {
        List<String> command = args(
                JavaCommandLineBuilder.fabric(List.of("-Djava.io.tmpdir=" + DIRECTORY)),
                args("lab", "--managers", options.managers(), "--peers", options.peers()),
                options.keep() ? List.of("--keep") : List.of());
        ProcessBuilder builder =
                new ProcessBuilder(wrap(command)).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
        if (!isRoot()) {
            // The inner process is always root, and takes this variable to mean that commands need sudo.
            builder.environment().remove("SUDO_USER");
        }
        builder.environment().put("PATH", ExternalCommandRunner.searchPath());
        builder.environment().put(TEMP_VARIABLE, TestFileUtils.TEMP_DIRECTORY.toString());
        builder.environment().put(PORT_VARIABLE, Integer.toString(uiPort));
        return builder.start();
    }

    private static void stop(Process sandbox) {
        if (!sandbox.isAlive()) {
            return;
        }
        try {
            sandbox.getOutputStream().close();
            if (!sandbox.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                sandbox.destroyForcibly();
            }
            System.out.println("\nfabric lab: interrupted; the lab has been removed");
        } catch (IOException | InterruptedException e) {
            sandbox.destroyForcibly();
        }
    }

    /** Ends the inner process once the outer process has closed its standard input, which its death does too. */
    void exitWithOuterProcess() {
        Runnable watch = () -> {
            try {
                System.in.transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                throw new TestClusterException("lost the connection to the outer process", e);
            } finally {
                Runtime.getRuntime().halt(1);
            }
        };
        Thread.ofPlatform().daemon().name("lab-outer-process").start(watch);
    }

    /** Copies a directory out of the sandbox and returns the copy. */
    Path export(Path directory) {
        Path copy = TestFileUtils.createTempDirectory(hostTempDirectory, "fabric-lab-")
                .resolve("logs");
        TestFileUtils.copyRecursively(directory, copy);
        return copy;
    }
}
