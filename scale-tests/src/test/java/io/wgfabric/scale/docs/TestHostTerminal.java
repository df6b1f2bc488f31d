package io.wgfabric.scale.docs;

import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.ExternalCommands;
import io.wgfabric.simulation.machine.TestClusterException;
import io.wgfabric.simulation.machine.TestFiles;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/** A terminal on a test host that has its own hostname and disk and runs at most one daemon. */
final class TestHostTerminal {
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(60);

    /** Runs one command line ($3) on a test host, given its hostname ($0), disk ($1) and shared directory ($2). */
    private static final String SHELL_SCRIPT = "unset FABRIC_DATA; hostname \"$0\" && mount --bind \"$1/lib\" /var/lib"
            + " && { [ -e \"$1/hosts\" ] || cp \"$2/hosts\" \"$1/hosts\"; }"
            + " && mount --bind \"$1/hosts\" /etc/hosts && cd \"$2/desk\" && exec bash -c \"$3\" 2>&1";

    /** Matches the last line that a manager or agent prints before it is ready. */
    private static final Pattern READY_PATTERN = Pattern.compile("(?m)^(The admin credential is in "
            + "|Manager \\S+ (has joined cluster|is running at revision) |Starting node \\S+ on "
            + "|Joined cluster .*(\\nThis node is pending)?).*\\n");

    private static final Pattern WAITING_PATTERN = Pattern.compile("(?m)^[Ww]aiting for .*\\n");

    private final String name;
    private final NamespaceHost host;
    private final Path disk;
    private final Path sharedDirectory;

    /** Creates a terminal. {@code sharedDirectory} holds the files that all hosts share, such as the launcher. */
    TestHostTerminal(String name, NamespaceHost host, Path sharedDirectory) {
        this.name = name;
        this.host = host;
        this.sharedDirectory = sharedDirectory;
        disk = host.disk();
        TestFiles.createDirectories(disk.resolve("lib"));
    }

    /** The output and exit status of a command. The status is 0 for a daemon that is still running. */
    record CommandOutput(List<String> lines, int status) {
        static CommandOutput of(String text, int status) {
            return new CommandOutput(text.stripTrailing().lines().toList(), status);
        }
    }

    private List<String> shellCommand(String command) {
        return ExternalCommands.args(
                "unshare", "--uts", "sh", "-c", SHELL_SCRIPT, name, disk, sharedDirectory, command);
    }

    private Map<String, String> environment() {
        String path = sharedDirectory.resolve("bin") + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        return Map.of("PATH", path, "FABRIC_HOME", disk.resolve("contexts").toString());
    }

    CommandOutput run(String command) {
        ExternalCommands.Result result = host.run(COMMAND_TIMEOUT, environment(), shellCommand(command));
        return CommandOutput.of(result.out() + result.err(), result.status());
    }

    NamespaceHost host() {
        return host;
    }

    /** Starts a daemon and returns once it is ready, has exited or, optionally, prints what it is waiting for. */
    CommandOutput startDaemon(String command, boolean returnWhenWaiting) {
        // The previous daemon may still be exiting: an agent stops on its own after its node is removed.
        host.awaitExit();

        Map<String, String> daemonEnvironment = new HashMap<>(environment());
        daemonEnvironment.put("FABRIC_JAVA_OPTS", "-Dfabric.terminal=true");
        daemonEnvironment.put("NO_COLOR", "1");
        host.start(daemonEnvironment, shellCommand(command));
        return Await.value("'" + command + "' on " + name + " to become ready", () -> {
            OptionalInt exitStatus = host.exitStatus();
            String text = host.output();
            return exitStatus.isPresent()
                    ? Optional.of(CommandOutput.of(text, exitStatus.getAsInt()))
                    : (returnWhenWaiting ? WAITING_PATTERN : READY_PATTERN)
                            .matcher(text)
                            .results()
                            .findFirst()
                            .map(match -> CommandOutput.of(text.substring(0, match.end()), 0));
        });
    }

    /** Sends SIGTERM to the running daemon and waits for it to exit. */
    void interrupt() {
        if (!host.isRunning()) {
            throw new TestClusterException("no daemon is running on " + name);
        }
        host.process().destroy();
        host.awaitExit();
    }
}
