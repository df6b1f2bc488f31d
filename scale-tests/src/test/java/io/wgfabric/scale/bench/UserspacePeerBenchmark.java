package io.wgfabric.scale.bench;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.scale.dataplane.TcpTransferMain;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.ProcessResourceUsage;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares the TCP throughput of a {@code FabricPeer} with that of a bare wireguard-go netstack program. Both run on one
 * host and take turns with the same ordinary node. Also compares the idle cost of {@code fabric peer join} with and
 * without {@code --userspace}. Requires root, Go, nftables and wireguard-tools.
 */
public final class UserspacePeerBenchmark {
    private static final Path GO_MODULE = Path.of("src/netstack-baseline");
    private static final Address BASELINE = Address.parse("192.168.77.2");
    private static final Address BASELINE_CLIENT = Address.parse("192.168.77.1");

    private final BenchmarkRun run;
    private final ClusterDriver fabric;
    private final NamespaceTestHost client;
    private final NamespaceTestHost server;
    private final MarkdownTable throughput =
            new MarkdownTable("transfer", "FabricPeer Mbit/s", "bare Mbit/s", "ratio", "lowest ratio");
    private final MarkdownTable footprint =
            new MarkdownTable("node", "main process MiB", "other processes MiB", "idle CPU %");
    private final Map<String, List<Round>> rounds = new LinkedHashMap<>();

    /** The throughput of both programs in Mbit/s. */
    record Round(double peer, double baseline) {}

    record BenchmarkResult(String machine, Map<String, List<Round>> rounds, List<List<String>> footprint) {}

    private UserspacePeerBenchmark(BenchmarkRun run, ClusterDriver fabric) {
        this.run = run;
        this.fabric = fabric;
        client = fabric.node("p1").host();
        server = fabric.createNode(NodeRole.PEER).host();
    }

    /** {@code -Dbench.rounds} and {@code -Dbench.seconds} set the transfers, and {@code -Dbench.idle} the idle seconds. */
    public static void main(String[] arguments) throws Exception {
        try (BenchmarkRun run = BenchmarkRun.begin("userspace");
                ClusterDriver fabric = ClusterDriver.of(1, 1)
                        .withEngine(FabricCluster.Engine.NETNS)
                        .start()) {
            new UserspacePeerBenchmark(run, fabric).measure();
        }
    }

    private void measure() throws IOException {
        NodeDriver ordinary = join(fabric);
        NodeDriver userspace = join(fabric, "--userspace");
        run.observeRuntime("agents", ordinary);
        Address peer = startPeer(
                fabric,
                server,
                JavaCommandLineBuilder.forMainClass(TcpTransferMain.class, "serve", server.newTempPath()));
        Process baseline = startBaseline();
        try {
            compare(peer, "");
            List.of(client, server).forEach(UserspacePeerBenchmark::loseOnePercent);
            compare(peer, ", 1% loss");
        } finally {
            baseline.destroyForcibly().onExit().join();
        }
        measureIdle(new TreeMap<>(Map.of(
                "agent",
                ordinary.host(),
                "agent with --userspace",
                userspace.host(),
                "FabricPeer after the transfers",
                server)));
        run.printTable(throughput);
        run.report(footprint, new BenchmarkResult(run.describeMachine(), rounds, footprint.rows()));
    }

    static NodeDriver join(ClusterDriver fabric, String... options) {
        NodeDriver node = fabric.createNode(NodeRole.PEER);
        node.launch(fabric.peerToken(), options);
        Await.until(node + " to join", () -> node.host().output().contains("Joined cluster"));
        return node;
    }

    /** Starts an application, and returns its address once the first peer reaches it. */
    static Address startPeer(ClusterDriver fabric, NamespaceTestHost server, List<String> command) {
        server.setApplication(command, Map.of());
        server.start(Map.of("FABRIC_TOKEN", fabric.peerToken().text()), List.of());
        String ready = Await.value(
                "the peer to start",
                () -> server.output()
                        .lines()
                        .filter(line -> line.startsWith(TcpTransferMain.READY_PREFIX))
                        .findFirst());
        Address address = Address.parse(ready.substring(TcpTransferMain.READY_PREFIX.length()));
        fabric.node("p1").host().awaitPing(address);
        return address;
    }

    private Process startBaseline() throws IOException {
        BenchmarkRun.print("Building the bare program");
        Path program = run.workDirectory().resolve("baseline");
        List<String> build =
                ExternalCommandRunner.args("go", "build", "-C", GO_MODULE, "-trimpath", "-o", program, ".");
        ExternalCommandRunner.Result built =
                ExternalCommandRunner.run(Duration.ofMinutes(10), Map.of("CGO_ENABLED", "0"), build);
        if (!built.ok()) {
            throw new IOException("cannot build the bare program: " + built.reason());
        }
        PrivateKey key = PrivateKey.generate(new SecureRandom());
        PublicKey clientKey =
                PublicKey.parse(ManualWireGuard.createInterface(fabric.network(), client, BASELINE_CLIENT));
        ManualWireGuard.addPeer(client, key.publicKey().toString(), BASELINE, server);
        Path config = Files.writeString(
                run.workDirectory().resolve("baseline.conf"),
                BenchmarkRun.format(
                        "private_key=%s%nlisten_port=%d%npublic_key=%s%nallowed_ip=%s/32%n",
                        new String(key.secretHex(), StandardCharsets.US_ASCII),
                        ManualWireGuard.PORT,
                        HexFormat.of().formatHex(clientKey.bytes()),
                        BASELINE_CLIENT));
        return server.spawn(
                Map.of(),
                fabric.logDirectory().resolve("baseline.log"),
                ExternalCommandRunner.args(program, BASELINE, config));
    }

    /** Drops incoming datagrams. With segmentation offload, a virtual link would lose whole batches instead. */
    private static void loseOnePercent(NamespaceTestHost host) {
        host.runChecked("ip", "link", "set", "eth0", "gso_max_segs", "1");
        host.nft("""
        table inet lab-loss {
            chain in { type filter hook prerouting priority raw; iifname "eth0" meta l4proto udp numgen random mod 100 == 0 drop; }
        }
        """);
    }

    private void compare(Address peer, String condition) {
        int seconds = BenchmarkRun.intOption("seconds", 4);
        for (int port : List.of(TcpTransferMain.DISCARD_PORT, TcpTransferMain.SOURCE_PORT)) {
            String name = (port == TcpTransferMain.DISCARD_PORT ? "receive" : "send") + condition;
            var unused = new Round(transfer(client, peer, port, 1), transfer(client, BASELINE, port, 1));
            List<Round> samples = rounds.computeIfAbsent(name, key -> new ArrayList<>());
            for (int i = 0; i < BenchmarkRun.intOption("rounds", 7); i++) {
                Round round =
                        new Round(transfer(client, peer, port, seconds), transfer(client, BASELINE, port, seconds));
                BenchmarkRun.print(
                        "%s: %.0f and %.0f Mbit/s, load %.1f",
                        name, round.peer(), round.baseline(), run.sampleLoadAverage());
                samples.add(round);
            }
            List<Double> ratios = samples.stream()
                    .map(round -> round.peer() / round.baseline())
                    .toList();
            throughput.addRow(
                    name,
                    Math.round(BenchmarkRun.median(samples, Round::peer)),
                    Math.round(BenchmarkRun.median(samples, Round::baseline)),
                    BenchmarkRun.format("%.2f", BenchmarkRun.median(ratios)),
                    BenchmarkRun.format("%.2f", BenchmarkRun.min(ratios)));
        }
    }

    static double transfer(NamespaceTestHost client, Address address, int port, int seconds) {
        return Double.parseDouble(
                client.runChecked(JavaCommandLineBuilder.forMainClass(TcpTransferMain.class, address, port, seconds)
                                .toArray(String[]::new))
                        .out());
    }

    private void measureIdle(Map<String, NamespaceTestHost> hosts) {
        Duration interval = Duration.ofSeconds(BenchmarkRun.intOption("idle", 120));
        BenchmarkRun.print("Measuring idle nodes for %d s", interval.toSeconds());
        Map<String, Long> before = new HashMap<>();
        hosts.forEach((name, host) -> before.put(name, cpuMillis(ProcessResourceUsage.collect(host))));
        Await.sleep(interval);
        hosts.forEach((name, host) -> {
            List<ProcessResourceUsage> after = ProcessResourceUsage.collect(host);
            double percent = 100.0 * (cpuMillis(after) - before.getOrDefault(name, 0L)) / interval.toMillis();
            footprint.addRow(
                    name, residentMib(after, true), residentMib(after, false), BenchmarkRun.format("%.2f", percent));
        });
    }

    static long cpuMillis(List<ProcessResourceUsage> processes) {
        return processes.stream().mapToLong(process -> process.cpu().toMillis()).sum();
    }

    private static long residentMib(List<ProcessResourceUsage> processes, boolean mainProcess) {
        return processes.stream()
                        .filter(process -> process.isRuntime() == mainProcess)
                        .mapToLong(ProcessResourceUsage::residentKib)
                        .sum()
                >> 10;
    }
}
