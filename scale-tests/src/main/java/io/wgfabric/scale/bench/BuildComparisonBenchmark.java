package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.TunnelThroughputBenchmark.measureBitsPerSecond;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import io.wgfabric.simulation.machine.TestFileUtils;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Compares the performance of this build with a baseline build. It measures CLI commands, startup, a burst of joins,
 * TCP throughput and idle CPU. The builds are measured alternately, each on clusters started by its own launcher.
 * Requires root, iperf3 and etcd.
 */
public final class BuildComparisonBenchmark {
    private static final String CURRENT = "current build";
    private static final String BASELINE = "baseline build";
    private static final int LARGE_CLUSTER_PEERS = BenchmarkRun.intOption("peers", 30);
    private static final int SMALL_CLUSTER_PEERS = LARGE_CLUSTER_PEERS / 3;
    private static final int SAMPLES = BenchmarkRun.intOption("samples", 5);
    private static final int COMMAND_REPETITIONS = 4;

    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);

    /** Runs a command repeatedly and prints its total user and system CPU time in seconds. */
    private static final String TIMING_SCRIPT = "TIMEFORMAT='%U %S'; { time for _ in $(seq " + COMMAND_REPETITIONS
            + "); do \"$@\" >/dev/null 2>&1 || exit; done; } 2>&1";

    private final Map<String, String> launchers = new LinkedHashMap<>();

    /** The samples by metric and build, one per round. */
    private final Map<String, Map<String, List<Double>>> samples = new LinkedHashMap<>();

    record BenchmarkResult(String machine, Map<String, Map<String, List<Double>>> samples) {}

    /** A minimal program that shows the baseline cost of starting a JVM. */
    public static final class HelloWorld {
        private HelloWorld() {}

        @SuppressWarnings("SystemOut")
        public static void main(String[] arguments) {
            System.out.println("hello");
        }
    }

    private BuildComparisonBenchmark() {
        launchers.put(CURRENT, AgentCpuBenchmark.launcher());
        String baselineLauncher = System.getProperty("bench.other");
        if (baselineLauncher != null) {
            launchers.put(BASELINE, baselineLauncher);
        }
        for (String launcher : launchers.values()) {
            ExternalCommandRunner.Result result =
                    ExternalCommandRunner.run(BUILD_TIMEOUT, Map.of(), List.of(launcher, "--version"));
            if (!result.ok()) {
                throw new IllegalArgumentException("cannot run " + launcher + ": " + result.reason());
            }
        }
    }

    /**
     * Runs the benchmark. {@code -Dbench.other} is the launcher of the baseline build, {@code -Dbench.rounds=0}
     * measures only manager startup and idle CPU, and {@code -Dbench.age} is the managers' uptime in seconds before idle CPU is measured.
     * {@code -Dbench.peers} and {@code -Dbench.samples} set the size of the large cluster and the number of
     * startup and idle samples.
     */
    public static void main(String[] arguments) throws IOException {
        try (BenchmarkRun run = BenchmarkRun.begin("builds")) {
            new BuildComparisonBenchmark().measure(run, BenchmarkRun.intOption("rounds", 5));
        }
    }

    private FabricCluster.Builder clusterBuilder(String build, int peers) {
        return FabricCluster.of(3, peers)
                .withEngine(FabricCluster.Engine.NETNS)
                .withLauncher(Path.of(launchers.getOrDefault(build, "")));
    }

    private FabricCluster startCluster(String build, int peers) {
        return clusterBuilder(build, peers).start();
    }

    private void recordSample(String metric, String build, double value) {
        BenchmarkRun.print("%s, %s: %.2f", metric, build, value);
        samples.computeIfAbsent(metric, key -> new LinkedHashMap<>())
                .computeIfAbsent(build, key -> new ArrayList<>())
                .add(value);
    }

    private void measure(BenchmarkRun run, int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            for (String build : launchers.keySet()) {
                run.sampleLoadAverage();
                try (FabricCluster fabric = startCluster(build, 0)) {
                    measureCommands(build, fabric.manager());
                    measureThroughput(build, fabric, measureStartup(build, fabric), measureStartup(build, fabric));
                    measureJoinBurst(build, fabric);
                }
            }
        }
        for (int sample = 0; sample < SAMPLES; sample++) {
            run.sampleLoadAverage();
            launchers.keySet().forEach(this::measureManagerStartup);
        }
        measureIdleCpu(run);
        report(run);
    }

    /** Measures how long a manager takes to create a cluster, to join one, and to restart as one of three. */
    private void measureManagerStartup(String build) {
        try (FabricCluster fabric = clusterBuilder(build, 0).startEmpty()) {
            FabricNode first = fabric.createNode(NodeRole.MGMT);
            measureUntilReady("'server init'", build, first, () -> first.launch(null));
            JoinToken token = fabric.createToken(NodeRole.MGMT, 2);
            FabricNode second = fabric.createNode(NodeRole.MGMT);
            measureUntilReady("'server join'", build, second, () -> second.launch(token));
            fabric.addManager(token);
            second.host().powerOff();
            measureUntilReady("'server run' as one of three managers", build, second, second::relaunch);
        }
    }

    private void measureUntilReady(String command, String build, FabricNode manager, Runnable launch) {
        Duration latency = Durations.measure(() -> {
            launch.run();
            manager.awaitReady();
        });
        recordSample(command + " until ready, ms", build, latency.toNanos() / 1e6);
        recordSample(command + " until ready, CPU ms", build, cpuMillis(manager));
    }

    /** Measures the idle CPU usage of newly started clusters. */
    private void measureIdleCpu(BenchmarkRun run) throws IOException {
        Map<String, FabricCluster> smallClusters = new LinkedHashMap<>();
        Map<String, FabricCluster> largeClusters = new LinkedHashMap<>();
        try (BenchmarkCluster etcd = BenchmarkCluster.startEtcd(run, BenchmarkCluster.loopbackBuilder())) {
            launchers.keySet().forEach(build -> smallClusters.put(build, startCluster(build, SMALL_CLUSTER_PEERS)));
            long startNanos = System.nanoTime();
            launchers.keySet().forEach(build -> largeClusters.put(build, startCluster(build, LARGE_CLUSTER_PEERS)));
            long minUptimeSeconds = BenchmarkRun.intOption("age", 300);
            Await.sleep(Duration.ofSeconds(Math.max(
                    Math.min(45, minUptimeSeconds),
                    minUptimeSeconds - Durations.since(startNanos).toSeconds())));
            for (int round = 0; round < SAMPLES; round++) {
                run.sampleLoadAverage();
                measureIdleCpu(smallClusters, largeClusters, etcd);
            }
        } finally {
            Stream.concat(smallClusters.values().stream(), largeClusters.values().stream())
                    .forEach(FabricCluster::close);
        }
    }

    private void measureCommands(String build, FabricNode manager) {
        String launcher = launchers.getOrDefault(build, "");
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        URL location = HelloWorld.class.getProtectionDomain().getCodeSource().getLocation();
        Path classes = Path.of(location.getPath());
        double helloMillis = commandCpuMillis(manager, java, "-cp", classes, HelloWorld.class.getName());
        recordSample("hello-world JVM, CPU ms", build, helloMillis);
        manager.runCli("status");
        double cpuBefore = cpuMillis(manager);
        recordSample(
                "'fabric status' on a manager, client CPU ms", build, commandCpuMillis(manager, launcher, "status"));
        double managerMillis = (cpuMillis(manager) - cpuBefore) / COMMAND_REPETITIONS;
        recordSample("'fabric status' on a manager, manager CPU ms", build, managerMillis);
        Path operatorFile = manager.local().dataDirectory().resolve("operator.json");
        double contextMillis = commandCpuMillis(manager, launcher, "status", "--context", operatorFile);
        recordSample("'fabric status --context FILE', client CPU ms", build, contextMillis);
        recordSample("--version", build, commandCpuMillis(manager, launcher, "--version"));
        recordSample("--help", build, commandCpuMillis(manager, launcher, "--help"));
    }

    private static double commandCpuMillis(FabricNode node, Object... command) {
        List<String> timedCommand = ExternalCommandRunner.args(
                "env", "FABRIC_BUILD=never", "bash", "-c", TIMING_SCRIPT, "bash", ExternalCommandRunner.args(command));
        String seconds =
                node.runChecked(timedCommand.toArray(String[]::new)).out().strip();
        double total = Stream.of(seconds.split(" ", -1))
                .mapToDouble(Double::parseDouble)
                .sum();
        return total * 1000 / COMMAND_REPETITIONS;
    }

    private FabricNode measureStartup(String build, FabricCluster fabric) {
        Address target = fabric.manager().v4();
        JoinToken token = fabric.peerToken();
        FabricNode peer = fabric.createNode(NodeRole.PEER);
        Duration joinLatency =
                Durations.measure(() -> peer.launch(token)).plus(peer.machine().awaitPing(target));
        recordSample("'peer join' to first ping reply, ms", build, joinLatency.toNanos() / 1e6);
        peer.host().powerOff();
        Duration restartLatency =
                Durations.measure(peer::relaunch).plus(peer.machine().awaitPing(target));
        recordSample("'peer run' after interface loss to first ping reply, ms", build, restartLatency.toNanos() / 1e6);
        return peer;
    }

    private void measureThroughput(String build, FabricCluster fabric, FabricNode sender, FabricNode receiver) {
        sender.machine().awaitPing(receiver.v4());
        Process server =
                receiver.host().spawn(Map.of(), fabric.logDirectory().resolve("iperf3.log"), List.of("iperf3", "-s"));
        try {
            Await.until(
                    "the iperf3 server to listen",
                    () -> receiver.run("ss", "-Hltn").out().contains(":5201"));
            recordSample(
                    "TCP throughput, direct, Mbit/s",
                    build,
                    measureBitsPerSecond(sender.host(), receiver.v4(), 2) / 1e6);
            receiver.processUsage().stream()
                    .filter(process -> process.name().startsWith("wireguard"))
                    .forEach(process -> recordSample(
                            "wireguard-go RSS after the transfer, MiB", build, process.residentKib() / 1024.0));
            fabric.runCliJson("mesh", "set", "--topology", "hub");
            Await.until("both peers to become spokes", () -> !sender.isDirect(receiver) && !receiver.isDirect(sender));
            sender.machine().awaitPing(receiver.v4());
            recordSample(
                    "TCP throughput, via a hub, Mbit/s",
                    build,
                    measureBitsPerSecond(sender.host(), receiver.v4(), 2) / 1e6);
        } finally {
            server.destroyForcibly();
        }
        for (FabricNode peer : List.of(sender, receiver)) {
            peer.runCli("peer", "leave");
            peer.machine().awaitExit();
        }
        fabric.runCliJson("mesh", "set", "--topology", "mesh");
    }

    private void measureJoinBurst(String build, FabricCluster fabric) {
        JoinToken token = fabric.peerToken();
        List<FabricNode> peers = Stream.generate(() -> fabric.createNode(NodeRole.PEER))
                .limit(LARGE_CLUSTER_PEERS)
                .toList();
        double cpuBefore = totalCpuMillis(fabric.managers());
        long startNanos = System.nanoTime();
        peers.forEach(peer -> peer.launch(token));
        Address target = fabric.manager().v4();
        peers.forEach(peer -> peer.machine().awaitPing(target));
        double seconds = Durations.since(startNanos).toNanos() / 1e9;
        recordSample("time to complete " + LARGE_CLUSTER_PEERS + " concurrent joins, s", build, seconds);
        double cpuMillis = totalCpuMillis(fabric.managers()) - cpuBefore;
        recordSample("manager CPU time per join, ms", build, cpuMillis / LARGE_CLUSTER_PEERS);
    }

    private void measureIdleCpu(
            Map<String, FabricCluster> smallClusters, Map<String, FabricCluster> largeClusters, BenchmarkCluster etcd) {
        record NodeGroup(String metric, String build, List<FabricNode> nodes, double cpuBefore) {
            NodeGroup(String metric, String build, List<FabricNode> nodes) {
                this(metric, build, nodes, totalCpuMillis(nodes));
            }
        }
        List<NodeGroup> groups = new ArrayList<>();
        List<FabricNode> members = etcd.cluster.managers();
        long startNanos = System.nanoTime();
        largeClusters.forEach((build, fabric) -> groups.add(new NodeGroup(
                "idle agent with " + LARGE_CLUSTER_PEERS + " peers, CPU %",
                build,
                fabric.peers().stream().filter(FabricNode::isRunning).toList())));
        smallClusters.forEach((build, fabric) -> groups.add(
                new NodeGroup("idle manager with " + SMALL_CLUSTER_PEERS + " peers, CPU %", build, fabric.managers())));
        groups.add(new NodeGroup("idle etcd member, CPU %", CURRENT, members));
        Await.sleep(Duration.ofSeconds(15));
        double elapsedMillis = Durations.since(startNanos).toNanos() / 1e6;
        for (NodeGroup group : groups) {
            double cpuMillis = totalCpuMillis(group.nodes()) - group.cpuBefore();
            recordSample(
                    group.metric(),
                    group.build(),
                    100 * cpuMillis / group.nodes().size() / elapsedMillis);
        }
    }

    private static double totalCpuMillis(List<FabricNode> nodes) {
        return nodes.stream().mapToDouble(BuildComparisonBenchmark::cpuMillis).sum();
    }

    /** Returns the CPU time of a node's process under test, including children. See stat fields 14 to 17 in proc(5). */
    private static double cpuMillis(FabricNode node) {
        String stat =
                TestFileUtils.read(Path.of("/proc", Long.toString(node.machine().pid()), "stat"), 0);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return 10.0 * Arrays.stream(fields, 11, 15).mapToLong(Long::parseLong).sum();
    }

    private void report(BenchmarkRun run) throws IOException {
        MarkdownTable table = new MarkdownTable("metric (median)", CURRENT, BASELINE, "ratio");
        samples.forEach((metric, builds) -> {
            double current = BenchmarkRun.median(builds.getOrDefault(CURRENT, List.of()));
            double baseline = BenchmarkRun.median(builds.getOrDefault(BASELINE, List.of()));
            table.addRow(metric, format(current), format(baseline), format(current / baseline));
        });
        run.report(table, new BenchmarkResult(run.describeMachine(), samples));
    }

    private static String format(double value) {
        return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, value < 100 ? "%.2f" : "%,.0f", value);
    }
}
