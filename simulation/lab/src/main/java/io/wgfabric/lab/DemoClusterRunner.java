package io.wgfabric.lab;

import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeStartupException;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Implements the {@code fabric lab} demo command. It starts a temporary cluster, runs checks and prints a report. The
 * cluster is always removed afterwards.
 */
final class DemoClusterRunner {
    private static final int LOG_TAIL_LINES = 15;
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);

    private final DemoClusterOptions options;
    private final @Nullable LabSandbox sandbox;
    private final boolean useDocker;
    private final DemoClusterConsole console;
    private final DemoClusterReport report = new DemoClusterReport();
    private final List<DemoClusterReport.NodeRow> rows = new ArrayList<>();
    private volatile boolean running;

    /** Creates a runner for network namespaces in the given sandbox, or for containers if it is null. */
    DemoClusterRunner(DemoClusterOptions options, @Nullable LabSandbox sandbox, DemoClusterConsole console) {
        this.options = options;
        this.sandbox = sandbox;
        useDocker = sandbox == null;
        this.console = console;
    }

    /** Runs the demo cluster from setup to cleanup. Returns exit status 0 only if every check passed. */
    int run() {
        long start = System.nanoTime();
        console.println(console.bold("fabric lab") + "  " + options.managers() + " managers and " + options.peers()
                + " peers, each in its own " + (useDocker ? "container" : "network namespace"));
        if (useDocker && ClusterDriver.unavailableReason().isPresent()) {
            report.runStep(console, "Build Docker images", this::buildImages);
        }
        List<String> jvmOptions = ExternalCommandRunner.args(
                "-XX:TieredStopAtLevel=1", useDocker ? List.of() : "-Djava.io.tmpdir=" + LabSandbox.DIRECTORY);
        ClusterDriver fabric = ClusterDriver.of(options.managers(), options.peers() + 1)
                .withEngine(useDocker ? FabricCluster.Engine.DOCKER : FabricCluster.Engine.NETNS)
                .withJvmOptions(jvmOptions)
                .withLogDirectory(TestFileUtils.TEMP_DIRECTORY)
                .withProgressListener(this::showProgress)
                .startEmpty();
        running = true;
        Thread shutdownHook = new Thread(() -> cleanUpOnShutdown(fabric), "lab-interrupted");
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        boolean keep = runScenarios(fabric) && options.keep();
        if (keep) {
            report.print(console, rows, Durations.since(start));
            keepRunning(fabric);
        }
        report.runStep(console, "Clean up", () -> {
            fabric.close();
            return report.check(
                    "Cleanup leaves nothing behind", fabric.leakedResources().isEmpty(), cleanupSummary(fabric));
        });
        running = false;
        if (!keep) {
            report.print(console, rows, Durations.since(start));
        }
        if (report.failureCount() > 0) {
            Path logs = sandbox == null ? fabric.logDirectory() : sandbox.export(fabric.logDirectory());
            console.println("Node logs are saved in " + logs);
            return 1;
        }
        TestFileUtils.deleteRecursively(fabric.logDirectory());
        return 0;
    }

    private void showProgress(String line) {
        if (running) {
            console.setActivity(line);
        } else {
            console.println("  note   " + line);
        }
    }

    private String buildImages() {
        console.setActivity("First run only; this takes a few minutes");
        Path buildScript = Path.of(System.getProperty(JavaCommandLineBuilder.LAUNCHER_PROPERTY, "fabric"))
                .resolveSibling("deploy/images/build");
        ExternalCommandRunner.Result result =
                ExternalCommandRunner.run(BUILD_TIMEOUT, Map.of(), List.of(buildScript.toString()));
        if (!result.ok()) {
            throw new TestClusterException(buildScript + " failed: " + result.reason());
        }
        return "images built";
    }

    /** Returns whether every step ran to its end, even if a check failed. */
    private boolean runScenarios(ClusterDriver fabric) {
        DemoClusterScenarios scenarios = new DemoClusterScenarios(fabric, console, report);
        try {
            scenarios.bootstrapAndJoin(options.managers(), options.peers());
            scenarios.failover();
            scenarios.rotateKeysAndRevokeToken();
            if (!useDocker) {
                PrivateKeyLeakCheck leakCheck = new PrivateKeyLeakCheck(report);
                report.runStep(console, "8. Scan for leaked private keys", () -> leakCheck.check(fabric.nodes()));
            }
            rows.addAll(scenarios.nodeRows());
            return true;
        } catch (TestClusterException e) {
            if (report.failureCount() == 0) {
                console.println("  FAILED " + report.check("All scenarios complete", false, e.message()));
            }
            if (e instanceof NodeStartupException failure) {
                failure.node()
                        .tailOutput(LOG_TAIL_LINES)
                        .forEach(line -> console.println("         " + failure.node() + " | " + line));
            }
            return false;
        }
    }

    /** Keeps the demo cluster running for the user to explore. */
    private void keepRunning(ClusterDriver fabric) {
        if (sandbox != null) {
            new LabControlServer(fabric, sandbox.uiPort()).serve(console);
            return;
        }
        console.println("\nThe lab is running. Press Ctrl-C to remove it. In another terminal, try:");
        console.println("  docker exec -u fabric " + fabric.id() + "-" + fabric.manager() + " fabric status");
        console.println("  docker exec " + fabric.id() + "-p1 wg show");
        new Semaphore(0).acquireUninterruptibly();
    }

    /** Removes the demo cluster after Ctrl-C, SIGTERM or a terminal hangup. */
    private void cleanUpOnShutdown(ClusterDriver fabric) {
        if (running) {
            console.mute();
            console.printUnmuted("fabric lab: interrupted, cleaning up");
            fabric.close();
            TestFileUtils.deleteRecursively(fabric.logDirectory());
            console.printUnmuted("fabric lab: " + cleanupSummary(fabric));
        }
    }

    private static String cleanupSummary(ClusterDriver fabric) {
        return fabric.leakedResources().isEmpty()
                ? "removed all nodes and their files"
                : "failed to remove " + fabric.leakedResources();
    }
}
