package io.wgfabric.scale.bench;

import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A build that a benchmark measures, identified by its launcher and the tag of its container images. */
record BenchmarkedBuild(String name, String launcher, String imageTag, BenchmarkRun run) {
    static final String CURRENT = "current build";
    static final String BASELINE = "baseline build";

    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);

    /**
     * Returns this build, and the baseline if {@code -Dbench.other} names its launcher. Runs each launcher once, so that
     * it builds what it needs. {@code -Dbench.tag} and {@code -Dbench.otherTag} are the image tags, by default {@code
     * latest} and {@code baseline}.
     */
    static List<BenchmarkedBuild> all(BenchmarkRun run) {
        List<BenchmarkedBuild> builds = new ArrayList<>();
        builds.add(new BenchmarkedBuild(
                CURRENT, AgentCpuBenchmark.launcher(), System.getProperty("bench.tag", "latest"), run));
        String other = System.getProperty("bench.other");
        if (other != null) {
            builds.add(new BenchmarkedBuild(BASELINE, other, System.getProperty("bench.otherTag", "baseline"), run));
        }
        for (BenchmarkedBuild build : builds) {
            ExternalCommandRunner.Result result =
                    ExternalCommandRunner.run(BUILD_TIMEOUT, Map.of(), List.of(build.launcher, "--version"));
            if (!result.ok()) {
                throw new IllegalArgumentException("cannot run " + build.launcher + ": " + result.reason());
            }
        }
        return builds;
    }

    /** Adds the runtime of one of this build's running peers to the report. */
    void observeRuntime(NodeDriver peer) {
        run.observeRuntime("peers of the " + name, peer);
    }

    /** Returns the directory of the jars, in a distribution or a checkout. */
    Path libraries() throws IOException {
        Path builds = Path.of(launcher).resolveSibling("target").resolve("fabric");
        return Files.isDirectory(builds)
                ? builds.resolve(Files.readString(builds.resolve("current")).strip())
                        .resolve("lib")
                : Path.of(launcher).resolveSibling("lib");
    }

    /** Describes a cluster of managers in network namespaces. */
    ClusterDriver.Builder cluster(int managers) {
        return cluster(managers, 0);
    }

    ClusterDriver.Builder cluster(int managers, int peers) {
        return ClusterDriver.of(managers, peers)
                .withEngine(FabricCluster.Engine.NETNS)
                .withLauncher(Path.of(launcher))
                .withImageTag(imageTag);
    }
}
