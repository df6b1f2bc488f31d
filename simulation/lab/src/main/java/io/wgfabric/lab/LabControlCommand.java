package io.wgfabric.lab;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The base of the {@code fabric lab} subcommands, which send a request to the {@link LabControlServer} of a lab. */
abstract class LabControlCommand implements Callable<Integer> {
    private static final String EXAMPLES = "%nExamples:%n";

    @Option(
            names = "--pid",
            paramLabel = "PID",
            description = "Process ID of the 'fabric lab --keep' to use if you run several. Default: the only one.")
    private @Nullable Long pid;

    /** Returns the {@code unshare} process of this user's kept lab. Its parent is the command that the user started. */
    final ProcessHandle findLab() {
        Optional<String> user = ProcessHandle.current().info().user();
        List<ProcessHandle> labs = ProcessHandle.allProcesses()
                .filter(process -> process.info().command().orElse("").endsWith("/unshare")
                        && process.info().user().equals(user)
                        && Files.exists(controlSocket(process))
                        && (pid == null || pid == parentPid(process)))
                .toList();
        if (labs.isEmpty()) {
            throw new TestClusterException("found no running lab of this user; start one with '"
                    + DemoClusterCommand.invocation() + " lab --keep'");
        }
        if (labs.size() > 1) {
            throw new TestClusterException("several labs are running; select one of "
                    + labs.stream().map(LabControlCommand::parentPid).toList() + " with --pid");
        }
        return labs.get(0);
    }

    private static long parentPid(ProcessHandle process) {
        return process.parent().map(ProcessHandle::pid).orElse(0L);
    }

    private static Path controlSocket(ProcessHandle lab) {
        return LabSandbox.fromHost(lab.pid(), LabSandbox.CONTROL_SOCKET);
    }

    static String send(ProcessHandle lab, String request) throws IOException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(controlSocket(lab)))) {
            Channels.newOutputStream(channel).write(request.getBytes(UTF_8));
            channel.shutdownOutput();
            String response = new String(Channels.newInputStream(channel).readAllBytes(), UTF_8);
            if (!response.startsWith(LabControlServer.OK)) {
                throw new TestClusterException(response.isEmpty() ? "the lab has ended" : response.substring(1));
            }
            return response.substring(1);
        }
    }

    final int print(String request) throws IOException {
        System.out.println(send(findLab(), request));
        return 0;
    }

    @Command(
            name = "exec",
            description = "Run a command on a node of a kept lab, and exit with its status.",
            footerHeading = EXAMPLES,
            footer = {"  fabric lab exec m1 -- fabric status", "  fabric lab exec p1 -- bash"})
    static final class ExecCommand extends LabControlCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Name of the node, e.g. m1 or p1.")
        private String node = "";

        @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND", description = "Command and its arguments.")
        private List<String> command = List.of();

        @Override
        public Integer call() throws IOException, InterruptedException {
            ProcessHandle lab = findLab();
            List<String> onNode = List.of(send(lab, "exec " + node).split(LabControlServer.SEPARATOR, -1));
            long init = lab.children().findFirst().orElseThrow().pid();
            ProcessBuilder builder = new ProcessBuilder(args(
                    args("nsenter", "--target", init, "--mount", "--net", "--pid"),
                    LabSandbox.isRoot() ? List.of() : List.of("--user", "--preserve-credentials"),
                    // Entering a mount namespace resets the working directory.
                    args("sh", "-c", "cd \"$0\" 2>/dev/null; exec \"$@\"", System.getProperty("user.dir")),
                    onNode,
                    command));
            builder.environment().keySet().removeIf(name -> name.startsWith("FABRIC_"));
            Process process = builder.inheritIO().start();
            // Ctrl-C reaches the command too. Keep the terminal until the command has handled it.
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> Await.poll(Await.DEFAULT_TIMEOUT, () -> !process.isAlive())));
            return process.waitFor();
        }
    }

    @Command(
            name = "kill",
            description = "Kill the manager or agent process of a node in a kept lab with SIGKILL.",
            footerHeading = EXAMPLES,
            footer = "  fabric lab kill m1")
    static final class KillCommand extends LabControlCommand {
        @Parameters(paramLabel = "NODE", description = "Name of the node, e.g. m1 or p1.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            return print("kill " + node);
        }
    }

    @Command(
            name = "start",
            description = "Start a killed node of a kept lab again.",
            footerHeading = EXAMPLES,
            footer = "  fabric lab start m1")
    static final class StartCommand extends LabControlCommand {
        @Parameters(paramLabel = "NODE", description = "Name of the node, e.g. m1 or p1.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            return print("start " + node);
        }
    }

    @Command(
            name = "link",
            description = "Print a new one-time sign-in link for the web UI of a kept lab.",
            footerHeading = EXAMPLES,
            footer = "  fabric lab link")
    static final class LinkCommand extends LabControlCommand {
        @Override
        public Integer call() throws IOException {
            return print("link");
        }
    }

    @Command(
            name = "stop",
            description = "Stop and remove a kept lab.",
            footerHeading = EXAMPLES,
            footer = "  fabric lab stop")
    static final class StopCommand extends LabControlCommand {
        @Override
        public Integer call() throws IOException {
            ProcessHandle lab = findLab();
            String response = send(lab, "stop");
            Await.until("the lab to exit", () -> !lab.isAlive());
            System.out.println(response);
            return 0;
        }
    }
}
