package io.wgfabric.lab;

import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The {@code fabric lab} command, which runs a demo cluster on this host. */
@Command(
        name = "lab",
        description = "Run a demo cluster on this Linux host and test joins, leader failover, key rotation and token"
                + " revocation. Needs no root where user namespaces are allowed.",
        synopsisSubcommandLabel = "[SUBCOMMAND]",
        subcommands = {
            LabControlCommand.ExecCommand.class,
            LabControlCommand.KillCommand.class,
            LabControlCommand.StartCommand.class,
            LabControlCommand.LinkCommand.class,
            LabControlCommand.StopCommand.class
        },
        footerHeading = "%nExamples:%n",
        footer = {"  fabric lab", "  fabric lab --keep --peers 10", "  fabric lab --engine docker"})
public final class DemoClusterCommand implements Callable<Integer> {

    enum Engine {
        netns,
        docker
    }

    @Spec
    @SuppressWarnings("NullAway.Init")
    private CommandSpec spec;

    @Option(
            names = "--managers",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of managers. Default: ${DEFAULT-VALUE}.")
    private int managers;

    @Option(
            names = "--peers",
            paramLabel = "N",
            defaultValue = "5",
            description =
                    "Number of initial peers. One more joins after the leader failover. Default: ${DEFAULT-VALUE}.")
    private int peers;

    @Option(
            names = "--engine",
            paramLabel = "ENGINE",
            defaultValue = "netns",
            description = "Run each node in a network namespace (netns) or a "
                    + "container (docker). Default: ${DEFAULT-VALUE}.")
    private Engine engine = Engine.netns;

    @Option(
            names = "--keep",
            description =
                    "Keep the cluster running after the checks, until you press Ctrl-C. With the netns engine, also print"
                            + " a sign-in link for the web UI and accept the subcommands.")
    private boolean keep;

    /** Returns whether Testcontainers is on the class path. Binary distributions omit it. */
    private static boolean hasTestcontainers() {
        return DemoClusterCommand.class.getClassLoader().getResource("org/testcontainers/DockerClientFactory.class")
                != null;
    }

    /** Returns how the user runs {@code fabric} from the working directory, for use in messages. */
    static String invocation() {
        Path launcher = Path.of(System.getProperty(JavaCommandLineBuilder.LAUNCHER_PROPERTY, "fabric"));
        return launcher.equals(Path.of("fabric").toAbsolutePath()) ? "./fabric" : launcher.toString();
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (engine == Engine.docker && !hasTestcontainers()) {
            String message = "--engine docker requires images built from source; run it from a source checkout";
            throw new ParameterException(spec.commandLine(), message);
        }
        DemoClusterOptions options;
        try {
            options = new DemoClusterOptions(managers, peers, keep);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
        boolean terminal = Boolean.getBoolean("fabric.terminal");
        boolean color = terminal && System.getenv("NO_COLOR") == null && !"dumb".equals(System.getenv("TERM"));
        DemoClusterConsole console = new DemoClusterConsole(System.out, terminal, color);
        if (engine == Engine.docker) {
            return new DemoClusterRunner(options, null, console).run();
        }
        Optional<LabSandbox> sandbox = LabSandbox.current();
        if (sandbox.isEmpty()) {
            new LabPrerequisites(invocation(), Path.of("/proc/sys")).require(console::println);
            return LabSandbox.run(options);
        }
        sandbox.get().exitWithOuterProcess();
        return new DemoClusterRunner(options, sandbox.get(), console).run();
    }
}
