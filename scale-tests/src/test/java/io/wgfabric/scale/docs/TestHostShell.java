package io.wgfabric.scale.docs;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/** Runs shell commands on a simulated host. The host has its own hostname and disk, and runs at most one daemon. */
final class TestHostShell {
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(60);

    /**
     * The shell script that runs one command line on a test host. Its arguments are the hostname ($0), the disk ($1),
     * the shared directory ($2) and the command line ($3).
     */
    private static final String SHELL_SCRIPT = "unset FABRIC_DATA; hostname \"$0\" && mount --bind \"$1/lib\" /var/lib"
            + " && { [ -e \"$1/hosts\" ] || echo \"127.0.1.1 $0\" | cat \"$2/hosts\" - >\"$1/hosts\"; }"
            + " && mount --bind \"$1/hosts\" /etc/hosts && cd \"$2/desk\" && exec bash -c \"$3\" 2>&1";

    /** Matches the last line that a manager or agent prints before it is ready. */
    private static final Pattern READY_PATTERN = Pattern.compile("(?m)^(The admin credential is in "
            + "|Manager \\S+ (has joined cluster|is running at revision) |Starting node \\S+ on "
            + "|Joined cluster .*(\\nThis node is pending)?).*\\n");

    private static final Pattern WAITING_PATTERN = Pattern.compile("(?m)^[Ww]aiting for .*\\n");

    private final String name;
    private final NamespaceTestHost host;
    private final Path disk;
    private final Path sharedDirectory;

    /** Creates a shell on a test host. {@code sharedDirectory} holds files for all hosts, such as the launcher. */
    TestHostShell(String name, NamespaceTestHost host, Path sharedDirectory) {
        this.name = name;
        this.host = host;
        this.sharedDirectory = sharedDirectory;
        disk = host.disk();
        TestFileUtils.createDirectories(disk.resolve("lib"));
    }

    /** The output and exit status of a command. The status is 0 for a daemon that is still running. */
    record CommandOutput(List<String> lines, int status) {
        static CommandOutput of(String text, int status) {
            return new CommandOutput(text.stripTrailing().lines().toList(), status);
        }
    }

    private List<String> shellCommand(String command) {
        return ExternalCommandRunner.args(
                "unshare", "--uts", "sh", "-c", SHELL_SCRIPT, name, disk, sharedDirectory, command);
    }

    private Map<String, String> environment() {
        String path = sharedDirectory.resolve("bin") + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        return Map.of("PATH", path, "FABRIC_HOME", disk.resolve("contexts").toString());
    }

    CommandOutput run(String command) {
        ExternalCommandRunner.Result result = host.run(COMMAND_TIMEOUT, environment(), shellCommand(command));
        return CommandOutput.of(result.out() + result.err(), result.status());
    }

    NamespaceTestHost host() {
        return host;
    }

    /**
     * Starts a daemon and waits until it is ready or exits.
     *
     * @param returnWhenWaiting whether to also return when the daemon prints that it is waiting for something
     */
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
