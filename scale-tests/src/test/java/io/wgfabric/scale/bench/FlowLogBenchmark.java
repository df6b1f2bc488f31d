package io.wgfabric.scale.bench;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.dataplane.TcpTransferMain;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.ProcessResourceUsage;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Compares nodes with flow logs on and off: TCP throughput and new connections per second from an ordinary node to
 * another one and to a userspace peer, and the packets and CPU time of idle nodes. The two settings take turns in one
 * cluster. Requires root, nftables and wireguard-tools.
 */
public final class FlowLogBenchmark {
    /** Longer than the first window after a change of the setting, which a node reads even if it is empty. */
    private static final int SETTLE_SECONDS = 20;

    /** Long enough for many heartbeats and keepalives of an idle node. */
    private static final int IDLE_SECONDS = 200;

    private final BenchmarkRun run;
    private final ClusterDriver fabric;
    private final Map<String, Samples> samples = new LinkedHashMap<>();
    private boolean isOn;

    /** Compares means, because a median would discard the transfers during which a node reports its flows. */
    record Samples(List<Double> on, List<Double> off) {
        double ratio() {
            return mean(on) / mean(off);
        }

        /** Returns the standard error of the ratio, or NaN for one round. */
        double standardError() {
            double squares = IntStream.range(0, on.size())
                    .mapToDouble(i -> Math.pow(on.get(i) - ratio() * off.get(i), 2))
                    .sum();
            return Math.sqrt(squares / (on.size() - 1) / on.size()) / mean(off);
        }

        static double mean(List<Double> values) {
            return values.stream().mapToDouble(value -> value).average().orElseThrow();
        }
    }

    private record Server(String kind, Address address) {}

    private record Workload(String name, Address address, int port) {}

    private FlowLogBenchmark(BenchmarkRun run, ClusterDriver fabric) {
        this.run = run;
        this.fabric = fabric;
    }

    /** {@code -Dbench.rounds} and {@code -Dbench.seconds} set the transfers, and {@code -Dbench.idle} the idle seconds. */
    public static void main(String[] arguments) throws Exception {
        try (BenchmarkRun run = BenchmarkRun.begin("flow-logs");
                ClusterDriver fabric = ClusterDriver.of(1, 3)
                        .withEngine(FabricCluster.Engine.NETNS)
                        .start()) {
            new FlowLogBenchmark(run, fabric).measure();
        }
    }

    private void measure() throws IOException {
        NodeDriver idlePeer = UserspacePeerBenchmark.join(fabric, "--userspace");
        run.observeRuntime("agents", idlePeer);
        List<Server> servers = startServers();
        List<Workload> workloads = new ArrayList<>();
        for (Server server : servers) {
            workloads.add(new Workload(server.kind() + ": TCP Mbit/s", server.address(), TcpTransferMain.DISCARD_PORT));
            workloads.add(
                    new Workload(server.kind() + ": connections/s", server.address(), TcpTransferMain.CONNECT_PORT));
        }
        Runnable transfers = () -> workloads.forEach(this::transfer);
        inTurns(transfers);
        samples.clear();
        for (int round = 0; round < BenchmarkRun.intOption("rounds", 24); round++) {
            inTurns(transfers);
            // Nodes report at fixed times after a change of the setting. Each workload takes its turn at those times.
            Collections.rotate(workloads, round % 2);
        }
        inTurns(() ->
                measureIdle(new TreeMap<>(Map.of("kernel", fabric.node("p3").host(), "userspace", idlePeer.host()))));
        var table = new MarkdownTable("measurement", "on", "off", "ratio", "standard error");
        samples.forEach((name, values) -> table.addRow(
                name,
                Math.round(Samples.mean(values.on())),
                Math.round(Samples.mean(values.off())),
                BenchmarkRun.format("%.3f", values.ratio()),
                values.on().size() > 1 ? BenchmarkRun.format("%.3f", values.standardError()) : "-"));
        run.report(table, samples);
    }

    private List<Server> startServers() {
        NodeDriver kernel = fabric.node("p2");
        kernel.host().spawnPiped(JavaCommandLineBuilder.forMainClass(TcpTransferMain.class, "serve"));
        NamespaceTestHost host = fabric.createNode(NodeRole.PEER).host();
        Address peer = UserspacePeerBenchmark.startPeer(
                fabric, host, JavaCommandLineBuilder.forMainClass(TcpTransferMain.class, "serve", host.newTempPath()));
        NamespaceTestHost client = fabric.node("p1").host();
        client.awaitPing(kernel.v4());
        Await.until(
                "the server to listen", () -> !client.isConnectionRefused(kernel.v4(), TcpTransferMain.CONNECT_PORT));
        return List.of(new Server("kernel", kernel.v4()), new Server("userspace", peer));
    }

    /** Measures with the current setting and then with the other, so that the order alternates. */
    private void inTurns(Runnable measurement) {
        measurement.run();
        isOn = !isOn;
        fabric.runCliJson("mesh", "set", "--flow-logs", isOn ? "on" : "off");
        Await.until(
                "all nodes to apply the setting",
                () -> fabric.restClient()
                                .get("/v1/rollout")
                                .path("pendingCount")
                                .asInt(-1)
                        == 0);
        // Replacing the packet filters is a one-time cost, which would always fall on the first server.
        Await.sleep(Duration.ofSeconds(2));
        measurement.run();
    }

    private void transfer(Workload workload) {
        add(
                workload.name(),
                UserspacePeerBenchmark.transfer(
                        fabric.node("p1").host(),
                        workload.address(),
                        workload.port(),
                        BenchmarkRun.intOption("seconds", 3)));
    }

    private void measureIdle(Map<String, NamespaceTestHost> hosts) {
        int seconds = BenchmarkRun.intOption("idle", IDLE_SECONDS);
        Await.sleep(Duration.ofSeconds(Math.min(seconds, SETTLE_SECONDS)));
        Map<String, Long> before = counters(hosts);
        Await.sleep(Duration.ofSeconds(seconds));
        counters(hosts)
                .forEach((name, value) ->
                        add(name + " in " + seconds + " idle s", (double) (value - before.getOrDefault(name, 0L))));
    }

    private static Map<String, Long> counters(Map<String, NamespaceTestHost> hosts) {
        Map<String, Long> counters = new LinkedHashMap<>();
        hosts.forEach((kind, host) -> {
            counters.put(
                    kind + ": packets sent",
                    Long.parseLong(
                            host.sh("awk '/eth0:/ { print $11 }' /proc/net/dev").strip()));
            counters.put(kind + ": CPU ms", UserspacePeerBenchmark.cpuMillis(ProcessResourceUsage.collect(host)));
        });
        return counters;
    }

    private void add(String name, double value) {
        Samples values = samples.computeIfAbsent(name, key -> new Samples(new ArrayList<>(), new ArrayList<>()));
        (isOn ? values.on() : values.off()).add(value);
        BenchmarkRun.print("%s, %s: %.0f, load %.1f", name, isOn ? "on" : "off", value, run.sampleLoadAverage());
    }
}
