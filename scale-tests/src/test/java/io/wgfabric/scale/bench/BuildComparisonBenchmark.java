package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkedBuild.BASELINE;
import static io.wgfabric.scale.bench.BenchmarkedBuild.CURRENT;
import static io.wgfabric.scale.bench.Iperf.measureBitsPerSecond;
import static java.util.Objects.requireNonNull;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.dataplane.TcpTransferMain;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Stream;

/**
 * Compares CLI commands, startup, traffic and idle CPU of this build with those of another {@link BenchmarkedBuild}. The
 * builds are measured alternately, each on clusters started by its own launcher. Requires root and iperf3.
 */
public final class BuildComparisonBenchmark {
    private static final int SAMPLES = BenchmarkRun.intOption("samples", 5);
    private static final int COMMAND_REPETITIONS = 4;
    private static final int TRANSFER_SECONDS = 3;
    private static final int IDLE_PERIODS = 3;

    /** Runs a command repeatedly and prints its total user and system CPU time in seconds. */
    private static final String TIMING_SCRIPT = "TIMEFORMAT='%U %S'; { time for _ in $(seq " + COMMAND_REPETITIONS
            + "); do \"$@\" >/dev/null 2>&1 || exit; done; } 2>&1";

    private final List<BenchmarkedBuild> builds;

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

    private BuildComparisonBenchmark(List<BenchmarkedBuild> builds) {
        this.builds = builds;
    }

    /**
     * Runs the benchmark. {@code -Dbench.samples} is the number of manager startups, {@code -Dbench.transfers} the
     * number of direct transfers, and {@code -Dbench.rounds} the number of all other measurements. {@code -Dbench.idle} is
     * the length of an idle period in seconds.
     */
    public static void main(String[] arguments) throws IOException {
        try (BenchmarkRun run = BenchmarkRun.begin("builds")) {
            new BuildComparisonBenchmark(BenchmarkedBuild.all(run)).measure(run, BenchmarkRun.intOption("rounds", 5));
        }
    }

    private void recordSample(String metric, BenchmarkedBuild build, double value) {
        BenchmarkRun.print("%s, %s: %.2f", metric, build.name(), value);
        samples.computeIfAbsent(metric, key -> new LinkedHashMap<>())
                .computeIfAbsent(build.name(), key -> new ArrayList<>())
                .add(value);
    }

    private void measure(BenchmarkRun run, int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            for (BenchmarkedBuild build : builds) {
                run.sampleLoadAverage();
                try (ClusterDriver fabric = build.cluster(3).start()) {
                    measureCommands(build, fabric.manager());
                    measureHubThroughput(build, fabric, measureStartup(build, fabric), measureStartup(build, fabric));
                }
            }
        }
        for (int sample = 0; sample < SAMPLES; sample++) {
            run.sampleLoadAverage();
            builds.forEach(this::measureManagerStartup);
        }
        measureDirectPaths(run);
        report(run);
    }

    /** Keeps a cluster of each build running, so that short transfers can alternate and idle periods coincide. */
    private void measureDirectPaths(BenchmarkRun run) {
        Map<BenchmarkedBuild, ClusterDriver> clusters = new LinkedHashMap<>();
        try {
            builds.forEach(build -> clusters.put(build, build.cluster(1, 2).start()));
            clusters.values().forEach(BuildComparisonBenchmark::startTransferServer);
            List<BenchmarkedBuild> order = new ArrayList<>(builds);
            for (int round = 0; round < BenchmarkRun.intOption("transfers", 12); round++) {
                run.sampleLoadAverage();
                order.forEach(build -> measureTransfers(build, requireNonNull(clusters.get(build))));
                Collections.reverse(order);
            }
            Duration period = Duration.ofSeconds(BenchmarkRun.intOption("idle", 120));
            for (int round = 0; round < IDLE_PERIODS; round++) {
                Map<BenchmarkedBuild, Double> before = new HashMap<>();
                clusters.forEach((build, fabric) -> before.put(build, cpuMillis(fabric.node("p1"))));
                Await.sleep(period);
                before.forEach((build, millis) -> recordSample(
                        "idle agent, CPU ms per minute",
                        build,
                        (cpuMillis(requireNonNull(clusters.get(build)).node("p1")) - millis)
                                * 60
                                / period.toSeconds()));
            }
        } finally {
            clusters.values().forEach(ClusterDriver::close);
        }
    }

    private static void startTransferServer(ClusterDriver fabric) {
        NodeDriver server = fabric.node("p2");
        NodeDriver client = fabric.node("p1");
        server.host().spawnPiped(JavaCommandLineBuilder.forMainClass(TcpTransferMain.class, "serve"));
        client.host().awaitPing(server.v4());
        Await.until("a direct path", () -> client.isDirect(server));
        Await.until(
                "the server to listen",
                () -> !client.host().isConnectionRefused(server.v4(), TcpTransferMain.CONNECT_PORT));
    }

    private void measureTransfers(BenchmarkedBuild build, ClusterDriver fabric) {
        NodeDriver server = fabric.node("p2");
        IntToDoubleFunction transfer =
                port -> UserspacePeerBenchmark.transfer(fabric.node("p1").host(), server.v4(), port, TRANSFER_SECONDS);
        recordSample("TCP throughput, direct, Mbit/s", build, transfer.applyAsDouble(TcpTransferMain.DISCARD_PORT));
        server.processUsage().stream()
                .filter(process -> process.name().startsWith("wireguard"))
                .forEach(process ->
                        recordSample("wireguard-go RSS after a transfer, MiB", build, process.residentKib() / 1024.0));
        recordSample("new connections per second", build, transfer.applyAsDouble(TcpTransferMain.CONNECT_PORT));
    }

    /** Measures how long a manager takes to create a cluster, to join one, and to restart as one of three. */
    private void measureManagerStartup(BenchmarkedBuild build) {
        try (ClusterDriver fabric = build.cluster(3).startEmpty()) {
            NodeDriver first = fabric.createNode(NodeRole.MGMT);
            measureUntilReady("'server init'", build, first, () -> first.launch(null));
            JoinToken token = fabric.createToken(NodeRole.MGMT, 2);
            NodeDriver second = fabric.createNode(NodeRole.MGMT);
            measureUntilReady("'server join'", build, second, () -> second.launch(token));
            fabric.addManager(token);
            second.host().powerOff();
            measureUntilReady("'server run' as one of three managers", build, second, second::relaunch);
        }
    }

    private void measureUntilReady(String command, BenchmarkedBuild build, NodeDriver manager, Runnable launch) {
        Duration latency = Durations.measure(() -> {
            launch.run();
            manager.awaitReady();
        });
        recordSample(command + " until ready, ms", build, latency.toNanos() / 1e6);
        recordSample(command + " until ready, CPU ms", build, cpuMillis(manager));
    }

    private void measureCommands(BenchmarkedBuild build, NodeDriver manager) {
        String launcher = build.launcher();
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
        double listMillis = commandCpuMillis(manager, launcher, "node", "list", "--context", operatorFile);
        recordSample("'fabric node list --context FILE', client CPU ms", build, listMillis);
        recordSample("--version", build, commandCpuMillis(manager, launcher, "--version"));
        recordSample("--help", build, commandCpuMillis(manager, launcher, "--help"));
    }

    private static double commandCpuMillis(NodeDriver node, Object... command) {
        List<String> timedCommand = ExternalCommandRunner.args(
                "env", "FABRIC_BUILD=never", "bash", "-c", TIMING_SCRIPT, "bash", ExternalCommandRunner.args(command));
        String seconds =
                node.runChecked(timedCommand.toArray(String[]::new)).out().strip();
        double total = Stream.of(seconds.split(" ", -1))
                .mapToDouble(Double::parseDouble)
                .sum();
        return total * 1000 / COMMAND_REPETITIONS;
    }

    private NodeDriver measureStartup(BenchmarkedBuild build, ClusterDriver fabric) {
        Address target = fabric.manager().v4();
        JoinToken token = fabric.peerToken();
        NodeDriver peer = fabric.createNode(NodeRole.PEER);
        Duration joinLatency =
                Durations.measure(() -> peer.launch(token)).plus(peer.machine().awaitPing(target));
        recordSample("'peer join' to first ping reply, ms", build, joinLatency.toNanos() / 1e6);
        peer.host().powerOff();
        Duration restartLatency =
                Durations.measure(peer::relaunch).plus(peer.machine().awaitPing(target));
        recordSample("'peer run' after interface loss to first ping reply, ms", build, restartLatency.toNanos() / 1e6);
        build.observeRuntime(peer);
        return peer;
    }

    private void measureHubThroughput(
            BenchmarkedBuild build, ClusterDriver fabric, NodeDriver sender, NodeDriver receiver) {
        sender.machine().awaitPing(receiver.v4());
        Process server =
                receiver.host().spawn(Map.of(), fabric.logDirectory().resolve("iperf3.log"), List.of("iperf3", "-s"));
        try {
            Await.until(
                    "the iperf3 server to listen",
                    () -> receiver.run("ss", "-Hltn").out().contains(":5201"));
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
    }

    /** Returns the CPU time of a node's process under test, including children. See stat fields 14 to 17 in proc(5). */
    private static double cpuMillis(NodeDriver node) {
        String stat =
                TestFileUtils.read(Path.of("/proc", Long.toString(node.machine().pid()), "stat"), 0);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return 10.0 * Arrays.stream(fields, 11, 15).mapToLong(Long::parseLong).sum();
    }

    private void report(BenchmarkRun run) throws IOException {
        MarkdownTable table = new MarkdownTable("metric (median)", CURRENT, BASELINE, "ratio");
        samples.forEach((metric, values) -> {
            double current = BenchmarkRun.median(values.getOrDefault(CURRENT, List.of()));
            double baseline = BenchmarkRun.median(values.getOrDefault(BASELINE, List.of()));
            table.addRow(metric, format(current), format(baseline), format(current / baseline));
        });
        run.report(table, new BenchmarkResult(run.describeMachine(), samples));
    }

    private static String format(double value) {
        return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, value < 100 ? "%.2f" : "%,.0f", value);
    }
}
