package io.wgfabric.scale.bench;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.bench.ClusterCostScenarios.Usage;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.MeshProber;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ObjDoubleConsumer;

/** The scenarios of {@link ConnectivityBenchmark} in which every peer talks to all others. */
final class BusyMeshScenarios {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration WAKE_TIMEOUT = Duration.ofMinutes(5);

    /** How long after its first reply a pair's CPU time still counts as waking it, for the work that an agent defers. */
    private static final Duration DEFERRED_WORK = Duration.ofSeconds(1);

    private BusyMeshScenarios() {}

    /** Makes each peer of an idle cluster ping all others once a second. */
    static void mesh(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        try (ClusterDriver cluster = build.cluster(3).withRoutedNetwork().start()) {
            List<NodeDriver> peers =
                    cluster.addPeers(BenchmarkRun.intOption("peers", 30), cluster.peerToken(), List.of());
            build.observeRuntime(peers.get(0));
            List<Address> addresses = peers.stream().map(NodeDriver::v4).toList();
            List<ProcessHandle> processes = peers.stream()
                    .flatMap(peer -> peer.host().processes().stream())
                    .toList();
            Await.sleep(ClusterCostScenarios.warmup());

            long cpuBefore = cpuMillis(processes);
            Duration elapsed = Durations.measure(() -> pingUntilAllAnswer(peers, addresses));
            Await.sleep(DEFERRED_WORK);
            double pairs = peers.size() * (peers.size() - 1) / 2.0;
            results.accept(ConnectivityMetric.WAKE_CPU, (cpuMillis(processes) - cpuBefore) / pairs);
            results.accept(ConnectivityMetric.ALL_PAIRS, elapsed.toMillis() / 1e3);

            Map<NodeDriver, Usage> usage = ClusterCostScenarios.measureUsage(cluster);
            results.accept(
                    ConnectivityMetric.BUSY_CPU, 60 * ClusterCostScenarios.mean(usage, peers, Usage::cpuSeconds));
            results.accept(ConnectivityMetric.BUSY_MEMORY, ClusterCostScenarios.mean(usage, peers, Usage::residentMib));
            results.accept(
                    ConnectivityMetric.BUSY_PRIVATE_MEMORY,
                    ClusterCostScenarios.mean(usage, peers, Usage::anonymousMib));
        }
    }

    /** Reads the CPU time without starting a process, which would take seconds on a saturated host. */
    private static long cpuMillis(List<ProcessHandle> processes) {
        return processes.stream()
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .mapToLong(Duration::toMillis)
                .sum();
    }

    /** The pings continue until the cluster is removed. */
    private static void pingUntilAllAnswer(List<NodeDriver> peers, List<Address> addresses) {
        List<Path> logs = new ArrayList<>();
        for (NodeDriver peer : peers) {
            Path log = Path.of(peer.host().newTempPath());
            logs.add(log);
            var unused = peer.host()
                    .spawn(Map.of(), log, ExternalCommandRunner.args("fping", "-l", "-p1000", "-i1", addresses));
        }
        Await.until("all pairs to answer", WAKE_TIMEOUT, () -> {
            Await.sleep(POLL_INTERVAL);
            return logs.stream().allMatch(log -> answeredTargets(log) == addresses.size());
        });
    }

    private static long answeredTargets(Path log) {
        return TestFileUtils.read(log, 0)
                .lines()
                .filter(line -> line.contains(" bytes, "))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .distinct()
                .count();
    }

    /** Pings all pairs of the large cluster once, as the scale test does. */
    static void sweep(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        try (ClusterDriver cluster = ClusterCostScenarios.startLarge(build, results)) {
            Await.sleep(ClusterCostScenarios.warmup());
            Duration elapsed = MeshProber.await(cluster.nodes(), WAKE_TIMEOUT.multipliedBy(4))
                    .requireComplete()
                    .elapsed();
            results.accept(ConnectivityMetric.LARGE_ALL_PAIRS, elapsed.toMillis() / 1e3);
        }
    }
}
