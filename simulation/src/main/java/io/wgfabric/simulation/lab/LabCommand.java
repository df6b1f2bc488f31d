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
        description =
                "Show a whole fabric on this machine: join, failover, key rotation, revocation. Needs root, or with "
                        + "--engine docker a container engine.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric lab", "  fabric lab --managers 3 --peers 5", "  fabric lab --engine docker"})
public final class LabCommand implements Callable<Integer> {

    /** The values of {@code --engine}. */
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
            description = "Management nodes; ${DEFAULT-VALUE} if left out.")
    private int managers;

    @Option(
            names = "--peers",
            paramLabel = "N",
            defaultValue = "5",
            description = "Peers that join at first; one more joins after the failover; ${DEFAULT-VALUE} if left out.")
    private int peers;

    @Option(
            names = "--engine",
            paramLabel = "ENGINE",
            defaultValue = "netns",
            description = "What the nodes live in: ${COMPLETION-CANDIDATES}; ${DEFAULT-VALUE} if left out.")
    private Engine engine = Engine.netns;

    @Option(names = "--keep", description = "Keep the lab running at the end, until Ctrl-C.")
    private boolean keep;

    /**
     * Returns whether Testcontainers is on the class path. Binary distributions omit it because the images are built
     * from source.
     */
    private static boolean hasTestcontainers() {
        return LabCommand.class.getClassLoader().getResource("org/testcontainers/DockerClientFactory.class") != null;
    }

    @Override
    public Integer call() {
        if (engine == Engine.docker && !hasTestcontainers()) {
            throw new ParameterException(
                    spec.commandLine(), "--engine docker needs images, which are made from the sources: run it there");
        }
        LabOptions options;
        try {
            options = new LabOptions(managers, peers, keep);

        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
        boolean terminal = Boolean.getBoolean("fabric.terminal");
        boolean color = terminal && System.getenv("NO_COLOR") == null && !"dumb".equals(System.getenv("TERM"));
        LabConsole console = new LabConsole(System.out, terminal, color);
        return new LabRunner(options, engine == Engine.docker, console).run();
    }
}
