package io.wgfabric.scale.bench;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ProcessResourceUsage;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjDoubleConsumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The scenarios of {@link ConnectivityBenchmark} that measure what a cluster costs to start, keep and change. */
final class ClusterCostScenarios {
    private static final int MANAGERS = 3;

    /** The CPU weight of a manager in the large cluster. It approximates a dedicated host. */
    private static final int MANAGER_WEIGHT = 16;

    /** The programs that the harness runs on a node. Their CPU time is not the node's. */
    private static final Set<String> HARNESS_PROGRAMS = Set.of("sh", "cat", "timeout", "fping");

    private static final int POLICY_PORT = 23_456;

    /** Writes the uptime to a file when a rule with the port is installed. The images have little more than a shell. */
    private static final String POLICY_MONITOR = """
            nft monitor new rules 2>&1 </dev/null | while read -r rule; do
              case $rule in *" $2"*) read -r now idle </proc/uptime; echo $now >$1; exit ;; esac
            done >/dev/null 2>&1 &
            """;

    private ClusterCostScenarios() {}

    /** Starts the peers at once, then measures the idle cluster. */
    static void idle(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        try (ClusterDriver cluster = build.cluster(MANAGERS).withRoutedNetwork().start()) {
            results.accept(
                    ConnectivityMetric.CONCURRENT_START, startAtOnce(cluster, BenchmarkRun.intOption("peers", 30)));
            build.observeRuntime(cluster.peers().get(0));
            Map<NodeDriver, Usage> usage = measureUsage(cluster);
            results.accept(ConnectivityMetric.IDLE_PACKETS, 60 * mean(usage, cluster.peers(), Usage::packets));
            results.accept(ConnectivityMetric.IDLE_KILOBYTES, 60 * mean(usage, cluster.peers(), Usage::bytes) / 1e3);
            results.accept(ConnectivityMetric.IDLE_PEER_CPU, 100 * mean(usage, cluster.peers(), Usage::cpuSeconds));
            results.accept(ConnectivityMetric.IDLE_PEER_MEMORY, mean(usage, cluster.peers(), Usage::residentMib));
            results.accept(ConnectivityMetric.IDLE_PRIVATE_MEMORY, mean(usage, cluster.peers(), Usage::anonymousMib));
            results.accept(
                    ConnectivityMetric.IDLE_MANAGER_PACKETS, 60 * mean(usage, cluster.managers(), Usage::packets));
            results.accept(
                    ConnectivityMetric.IDLE_MANAGER_CPU, 100 * mean(usage, cluster.managers(), Usage::cpuSeconds));
            results.accept(ConnectivityMetric.IDLE_MANAGER_MEMORY, mean(usage, cluster.managers(), Usage::residentMib));
        }
    }

    /** Counts the idle packets of the current build at other sizes, on the same kind of network as {@link #idle}. */
    static void sizes(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        if (build.name().equals(BenchmarkedBuild.CURRENT)) {
            results.accept(
                    ConnectivityMetric.IDLE_PACKETS_SMALL, idlePackets(build, BenchmarkRun.intOption("small", 10)));
            results.accept(
                    ConnectivityMetric.IDLE_PACKETS_LARGE, idlePackets(build, BenchmarkRun.intOption("large", 100)));
        }
    }

    private static double idlePackets(BenchmarkedBuild build, int count) {
        try (ClusterDriver cluster = build.cluster(MANAGERS).withRoutedNetwork().start()) {
            List<NodeDriver> peers = cluster.addPeers(count, cluster.peerToken(), List.of());
            build.observeRuntime(peers.get(0));
            return 60 * mean(measureUsage(cluster), peers, Usage::packets);
        }
    }

    /** Measures the joins, the idle cluster, a policy change and a key rotation, in this order. */
    static void large(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        long startNanos = System.nanoTime();
        try (ClusterDriver cluster = startLarge(build, results)) {
            List<NodeDriver> peers = cluster.peers();
            results.accept(ConnectivityMetric.LARGE_JOIN, seconds(Durations.since(startNanos)));

            Map<NodeDriver, Usage> usage = measureUsage(cluster);
            results.accept(ConnectivityMetric.IDLE_PACKETS_BRIDGED, 60 * mean(usage, peers, Usage::packets));
            double cpuSeconds =
                    usage.values().stream().mapToDouble(Usage::cpuSeconds).sum();
            results.accept(ConnectivityMetric.LARGE_IDLE_CPU, 100 * cpuSeconds);

            results.accept(ConnectivityMetric.LARGE_POLICY, measurePolicy(cluster));
            Await.sleep(warmup().dividedBy(3));
            try (ContinuousPing pings = peers.get(0).startPing(peers.get(1).v4(), Duration.ofMillis(200))) {
                pings.awaitReplies(5);
                Duration rotation = Durations.measure(() -> cluster.rotateKeys(peers.get(0)));
                results.accept(ConnectivityMetric.LARGE_ROTATION, seconds(rotation));
            }
        }
    }

    static ClusterDriver startLarge(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        String engine = System.getProperty("bench.engine", "docker").toUpperCase(Locale.ROOT);
        ClusterDriver cluster = build.cluster(MANAGERS)
                .withRoutedNetwork()
                .withEngine(FabricCluster.Engine.valueOf(engine))
                .start();
        try {
            cluster.managers().forEach(manager -> manager.setCpuWeight(MANAGER_WEIGHT));
            JoinToken token = cluster.peerToken();
            long startNanos = System.nanoTime();
            List<NodeDriver> peers = cluster.addPeers(BenchmarkRun.intOption("large", 100), token, List.of());
            results.accept(ConnectivityMetric.LARGE_JOIN_RATE, peers.size() / seconds(Durations.since(startNanos)));
            build.observeRuntime(peers.get(0));
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** Launches peers at once. Returns the seconds until all are online and have their overlay addresses. */
    private static double startAtOnce(ClusterDriver cluster, int count) {
        JoinToken token = cluster.peerToken();
        List<NodeDriver> peers = Stream.generate(() -> cluster.createNode(NodeRole.PEER))
                .limit(count)
                .toList();
        awaitOnline(cluster, MANAGERS);
        return seconds(Durations.measure(() -> {
            peers.forEach(peer -> peer.launch(token));
            peers.forEach(NodeDriver::awaitReady);
            awaitOnline(cluster, MANAGERS + count);
        }));
    }

    private static void awaitOnline(ClusterDriver cluster, int count) {
        Await.until(count + " nodes to be online", () -> {
            // Only the build's own CLI can read its credential file.
            List<String> states = cluster.runCliJson("node", "list").findValuesAsString("status");
            return states.stream().filter("online"::equals).count() == count;
        });
    }

    /** Returns the seconds from starting {@code fabric policy set} until the last peer has installed the policy. */
    private static double measurePolicy(ClusterDriver cluster) {
        Map<NodeDriver, String> timeFiles = new LinkedHashMap<>();
        for (NodeDriver peer : cluster.peers()) {
            String file = peer.machine().newTempPath();
            peer.machine().sh(POLICY_MONITOR, file, POLICY_PORT);
            timeFiles.put(peer, file);
        }
        String policy = "rules: [{from: ['role:peer'], to: ['*'], ports: [icmp, tcp/" + POLICY_PORT + "]}]";
        NodeDriver manager = cluster.manager();
        String policyFile = manager.machine().newTempPath() + ".yaml";
        manager.machine().sh("echo \"$2\" >$1", policyFile, policy);
        // Nothing shows when nft has subscribed to events.
        Await.sleep(Duration.ofSeconds(2));

        double start = Double.parseDouble(
                TestFileUtils.read(Path.of("/proc/uptime"), 0).split(" ", -1)[0]);
        manager.runCli("policy", "set", "--no-wait", policyFile);
        double last = start;
        for (Map.Entry<NodeDriver, String> entry : timeFiles.entrySet()) {
            String script = "for i in $2; do [ -s $1 ] && break; sleep 1; done; cat $1";
            String time = entry.getKey().machine().sh(script, entry.getValue(), "1 ".repeat(55));
            last = Math.max(last, Double.parseDouble(time));
        }
        return last - start;
    }

    /** The counters of a node's underlay interface and processes: totals in a snapshot, otherwise rates per second. */
    record Usage(long nanos, double packets, double bytes, double cpuSeconds, double residentMib, double anonymousMib) {
        static Usage snapshot(NodeDriver node) {
            List<ProcessResourceUsage> processes = node.processUsage();
            double cpuSeconds = processes.stream()
                    .filter(process -> !HARNESS_PROGRAMS.contains(process.name()))
                    .mapToDouble(process -> seconds(process.cpu()))
                    .sum();
            double residentMib = processes.stream()
                    .filter(ProcessResourceUsage::isRuntime)
                    .mapToDouble(process -> process.residentKib() / 1024.0)
                    .sum();
            double anonymousMib = processes.stream()
                    .filter(process -> !HARNESS_PROGRAMS.contains(process.name()))
                    .mapToDouble(process -> process.anonymousKib() / 1024.0)
                    .sum();
            // The fields are the received bytes and packets, six others, then the sent bytes and packets.
            double[] counters = node.runChecked("cat", "/proc/net/dev")
                    .out()
                    .lines()
                    .map(String::strip)
                    .filter(line -> line.startsWith("eth0:"))
                    .flatMap(line ->
                            Stream.of(line.substring("eth0:".length()).strip().split(" +", -1)))
                    .mapToDouble(Double::parseDouble)
                    .toArray();
            return new Usage(
                    System.nanoTime(),
                    counters[1] + counters[9],
                    counters[0] + counters[8],
                    cpuSeconds,
                    residentMib,
                    anonymousMib);
        }

        Usage rateSince(Usage before) {
            double elapsed = (nanos - before.nanos) / 1e9;
            return new Usage(
                    nanos,
                    (packets - before.packets) / elapsed,
                    (bytes - before.bytes) / elapsed,
                    (cpuSeconds - before.cpuSeconds) / elapsed,
                    residentMib,
                    anonymousMib);
        }
    }

    static Map<NodeDriver, Usage> measureUsage(ClusterDriver cluster) {
        Await.sleep(warmup());
        Map<NodeDriver, Usage> usage = new LinkedHashMap<>(cluster.mapNodes(Usage::snapshot));
        Await.sleep(Duration.ofSeconds(BenchmarkRun.intOption("seconds", 120)));
        Map<NodeDriver, Usage> after = cluster.mapNodes(Usage::snapshot);
        if (after.size() != cluster.nodes().size()) {
            throw new TestClusterException("a node has exited; see " + cluster.logDirectory());
        }
        after.forEach((node, last) -> usage.merge(node, last, (first, unused) -> last.rateSince(first)));
        return usage;
    }

    static double mean(Map<NodeDriver, Usage> usage, List<NodeDriver> nodes, ToDoubleFunction<Usage> figure) {
        return usage.entrySet().stream()
                .filter(entry -> nodes.contains(entry.getKey()))
                .mapToDouble(entry -> figure.applyAsDouble(entry.getValue()))
                .average()
                .orElseThrow();
    }

    static Duration warmup() {
        return Duration.ofSeconds(BenchmarkRun.intOption("warmup", 45));
    }

    private static double seconds(Duration duration) {
        return duration.toNanos() / 1e9;
    }
}
