package io.wgfabric.simulation.lab;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.cluster.NodeStartupException;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.Times;
import io.wgfabric.simulation.machine.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** The one-shot lab: it tells the {@link Story} to a person. What it makes is removed, whatever the end is. */
final class Lab {
    private static final int LAST_WORDS = 15;
    private static final Duration BUILD_LIMIT = Duration.ofMinutes(20);

    private final LabPlan plan;
    private final boolean containers;
    private final Console console;
    private final Report report = new Report();
    private final List<Report.NodeRow> rows = new ArrayList<>();
    private volatile boolean prepared;

    Lab(LabPlan plan, boolean containers, Console console) {
        this.plan = plan;
        this.containers = containers;
        this.console = console;
    }

    /**
     * Runs the whole lab.
     *
     * @return the exit status: 0 only if every check passed
     * @throws LabException if this machine cannot have a lab
     */
    int run() {
        long start = System.nanoTime();
        console.line(console.bold("fabric lab") + "  " + plan.managers() + " managers and " + plan.peers()
                + " peers, each in a " + (containers ? "container" : "network namespace") + " of its own");
        if (containers && FabricCluster.unavailableReason().isPresent()) {
            report.step(console, "preparation", this::makeImages);
        }
        FabricCluster fabric = FabricCluster.of(plan.managers(), plan.peers() + 1)
                .withEngine(containers ? FabricCluster.Engine.DOCKER : FabricCluster.Engine.NETNS)
                .withJvmOptions(List.of("-XX:TieredStopAtLevel=1"))
                .withLogDirectory(Trees.TEMPORARY)
                .withProgressListener(this::say)
                .startEmpty();
        prepared = true;
        Thread interrupted = new Thread(() -> removeInterrupted(fabric), "lab-interrupted");
        Runtime.getRuntime().addShutdownHook(interrupted);
        tell(fabric);
        if (plan.keep()) {
            report.show(console, rows, Times.since(start));
            stay(fabric);
        }
        report.step(console, "clean-up", () -> {
            fabric.close();
            return report.check(
                    "nothing is left behind", fabric.leakedResources().isEmpty(), left(fabric));
        });
        prepared = false;
        report.show(console, rows, Times.since(start));
        if (report.failures() > 0) {
            console.line("The logs of all nodes stay in " + fabric.logDirectory());
            return 1;
        }
        Trees.delete(fabric.logDirectory());
        return 0;
    }

    private void say(String line) {
        if (prepared) {
            console.activity(line);
        } else {
            console.line("  note   " + line);
        }
    }

    /** Makes the images. If the engine does not answer, the program that makes them refuses that as well, at once. */
    private String makeImages() {
        console.activity("making the images, which is done once and takes minutes");
        Path build = Path.of(System.getProperty(JvmCommands.LAUNCHER_PROPERTY, "fabric"))
                .resolveSibling("deploy/images/build");
        Shell.Result result = Shell.run(BUILD_LIMIT, Map.of(), List.of(build.toString()));
        if (!result.ok()) {
            throw new LabException(build + " failed: " + result.reason());
        }
        return "the images were made";
    }

    /** Runs the steps. One that cannot be done counts as a failed check and ends the story. */
    private void tell(FabricCluster fabric) {
        Story story = new Story(fabric, console, report);
        try {
            story.tokenedJoins(plan.managers(), plan.peers());
            story.failover();
            story.rotationAndRevoke();
            if (!containers) {
                report.step(console, "8 search for private keys", () -> new Secrecy(report).check(fabric.nodes()));
            }
            rows.addAll(story.rows());
        } catch (LabException e) {
            if (report.failures() == 0) {
                report.check("the story comes to its end", false, e.line());
            }
            if (e instanceof NodeStartupException failure) {
                failure.node()
                        .tailOutput(LAST_WORDS)
                        .forEach(line -> console.line("         " + failure.node() + " | " + line));
            }
        }
    }

    /** Leaves the lab to the user until this process is ended. */
    private void stay(FabricCluster fabric) {
        console.line("\nThe lab stays until you press Ctrl-C (process "
                + ProcessHandle.current().pid() + "). Look around:");
        FabricNode manager = fabric.manager();
        if (containers) {
            console.line("  docker exec -u fabric " + fabric.id() + "-" + manager + " fabric status");
            console.line("  docker exec " + fabric.id() + "-p1 wg show");
        } else {
            String enter = "  nsenter -t " + manager.machine().pid() + " -n -m ";
            console.line(enter + System.getProperty(JvmCommands.LAUNCHER_PROPERTY, "fabric") + " status --data "
                    + manager.host().data());
            console.line(enter + "wg show");
        }
        new Semaphore(0).acquireUninterruptibly();
    }

    /** Removes the lab after Ctrl-C, SIGTERM, or when the terminal was closed. */
    private void removeInterrupted(FabricCluster fabric) {
        if (prepared) {
            console.mute();
            console.lastWord("fabric lab: interrupted, removing the lab");
            fabric.close();
            Trees.delete(fabric.logDirectory());
            console.lastWord("fabric lab: " + left(fabric));
        }
    }

    private static String left(FabricCluster fabric) {
        return fabric.leakedResources().isEmpty()
                ? "nothing is left of " + fabric.id()
                : "left are " + fabric.leakedResources();
    }
}
