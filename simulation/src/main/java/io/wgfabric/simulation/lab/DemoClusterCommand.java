package io.wgfabric.simulation.lab;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The {@code fabric lab} command, which runs a demo cluster on this host. */
@Command(
        name = "lab",
        description = "Run a demo cluster on this host and test joins, leader"
                + " failover, key rotation and token revocation. Requires root unless you pass --engine docker.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric lab", "  fabric lab --managers 3 --peers 5", "  fabric lab --engine docker"})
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

    @Option(names = "--keep", description = "Keep the cluster running after the checks, until you press Ctrl-C.")
    private boolean keep;

    /** Returns whether Testcontainers is on the class path. Binary distributions omit it. */
    private static boolean hasTestcontainers() {
        return DemoClusterCommand.class.getClassLoader().getResource("org/testcontainers/DockerClientFactory.class")
                != null;
    }

    @Override
    public Integer call() {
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
        return new DemoClusterRunner(options, engine == Engine.docker, console).run();
    }
}
