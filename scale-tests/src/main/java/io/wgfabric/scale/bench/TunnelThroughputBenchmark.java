package io.wgfabric.scale.bench;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import io.wgfabric.simulation.machine.TestClusterException;
import io.wgfabric.simulation.netns.NamespaceNetwork;
import io.wgfabric.simulation.netns.NamespaceTestHost;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Compares iperf3 TCP throughput over agent-managed and manually configured WireGuard interfaces on the same two hosts.
 * The agent is not in the data path, so a ratio other than 1.0 indicates a wrong MTU, a wrong route or noise. Requires
 * root, iperf3 and wireguard-tools.
 */
public final class TunnelThroughputBenchmark {
    private static final String FABRIC = "fabric";
    private static final String MANUAL = "manual WireGuard";

    private static final String MANUAL_INTERFACE = "wgh0";

    static final int PORT = 51_900;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final BenchmarkRun run;
    private final Map<String, List<Double>> rates = new LinkedHashMap<>();

    /** The measured throughput of each network path in bits per second, with one sample per round. */
    record BenchmarkResult(String machine, int seconds, Map<String, List<Double>> rates, double ratio) {}

    private TunnelThroughputBenchmark(BenchmarkRun run) {
        this.run = run;
    }

    /** Runs the benchmark. {@code -Dbench.rounds} and {@code -Dbench.seconds} set its duration. */
    public static void main(String[] arguments) throws Exception {
        try (BenchmarkRun run = BenchmarkRun.begin("throughput");
                FabricCluster fabric = FabricCluster.of(1, 2)
                        .withEngine(FabricCluster.Engine.NETNS)
                        .start()) {
            fabric.awaitMesh().requireComplete();
            new TunnelThroughputBenchmark(run).measure(fabric.network(), fabric.node("p1"), fabric.node("p2"));
        }
    }

    private void measure(NamespaceNetwork network, FabricNode sender, FabricNode receiver) throws IOException {
        Address manualAddress = createManualTunnel(network, sender.host(), receiver.host());
        Map<String, Address> targets = new LinkedHashMap<>();
        targets.put(FABRIC, receiver.v4());
        targets.put(MANUAL, manualAddress);
        targets.put("without WireGuard", receiver.host().address());
        int seconds = BenchmarkRun.intOption("seconds", 4);
        Process server = receiver.host()
                .spawn(Map.of(), network.logDirectory().resolve("iperf3-server.log"), List.of("iperf3", "-s"));
        try {
            targets.values().forEach(target -> measureBitsPerSecond(sender.host(), target, 1));
            for (int round = 0; round < BenchmarkRun.intOption("rounds", 7); round++) {
                run.sampleLoadAverage();
                targets.forEach((name, target) -> rates.computeIfAbsent(name, key -> new ArrayList<>())
                        .add(measureBitsPerSecond(sender.host(), target, seconds)));
            }
        } finally {
            server.destroyForcibly();
        }
        List<Double> ratios = new ArrayList<>();
        List<Double> fabricRates = rates.getOrDefault(FABRIC, List.of());
        List<Double> manualRates = rates.getOrDefault(MANUAL, List.of());
        for (int round = 0; round < fabricRates.size(); round++) {
            ratios.add(fabricRates.get(round) / manualRates.get(round));
        }
        MarkdownTable table = new MarkdownTable("path", "median Mbit/s", "min", "max");
        rates.forEach((name, samples) -> table.addRow(
                name,
                formatMegabits(BenchmarkRun.median(samples)),
                formatMegabits(BenchmarkRun.min(samples)),
                formatMegabits(BenchmarkRun.max(samples))));
        double ratio = BenchmarkRun.median(ratios);
        run.printTable(table);
        BenchmarkRun.print(
                "Throughput relative to manually configured WireGuard: %.3f (median of %d rounds). %s",
                ratio, ratios.size(), run.describeMachine());
        run.writeResults(new BenchmarkResult(run.describeMachine(), seconds, rates, ratio));
    }

    private static String formatMegabits(double bitsPerSecond) {
        return String.format(Locale.ROOT, "%,.0f", bitsPerSecond / 1e6);
    }

    static double measureBitsPerSecond(NamespaceTestHost from, Address to, int seconds) {
        List<String> command = List.of("iperf3", "-J", "-c", to.toString(), "-t", Integer.toString(seconds));
        ExternalCommandRunner.Result result = from.run(TIMEOUT, Map.of(), command);
        if (!result.ok()) {
            throw new TestClusterException("iperf3 failed: " + result.reason() + result.out());
        }
        return Json.mapper()
                .readTree(result.out())
                .at("/end/sum_received/bits_per_second")
                .asDouble(0);
    }

    /** Configures a WireGuard tunnel between two hosts and returns the receiver's tunnel address. */
    private static Address createManualTunnel(
            NamespaceNetwork network, NamespaceTestHost sender, NamespaceTestHost receiver) {
        Address senderAddress = Address.parse("192.168.77.1");
        Address receiverAddress = Address.parse("192.168.77.2");
        String senderKey = createInterface(network, sender, senderAddress);
        String receiverKey = createInterface(network, receiver, receiverAddress);
        addPeer(sender, receiverKey, receiverAddress, receiver);
        addPeer(receiver, senderKey, senderAddress, sender);
        return receiverAddress;
    }

    /** Creates a WireGuard interface on a host and returns its public key. */
    static String createInterface(NamespaceNetwork network, NamespaceTestHost host, Address address) {
        if (network.kernelHasWireGuard()) {
            host.runChecked("ip", "link", "add", MANUAL_INTERFACE, "type", "wireguard");
        } else {
            host.runChecked("wireguard-go", MANUAL_INTERFACE);
        }
        String keyFile =
                network.directory().resolve(host.name() + "-by-hand.key").toString();
        host.runChecked("sh", "-c", "umask 077; wg genkey >\"$0\"", keyFile);
        host.runChecked("wg", "set", MANUAL_INTERFACE, "listen-port", Integer.toString(PORT), "private-key", keyFile);
        host.runChecked("ip", "addr", "add", address + "/24", "dev", MANUAL_INTERFACE);
        host.runChecked("ip", "link", "set", MANUAL_INTERFACE, "mtu", Integer.toString(Netmap.DEFAULT_MTU), "up");
        return host.runChecked("wg", "show", MANUAL_INTERFACE, "public-key")
                .out()
                .strip();
    }

    static void addPeer(NamespaceTestHost host, String publicKey, Address address, NamespaceTestHost peerHost) {
        String endpoint = peerHost.address() + ":" + PORT;
        host.runChecked(
                "wg", "set", MANUAL_INTERFACE, "peer", publicKey, "allowed-ips", address + "/32", "endpoint", endpoint);
    }
}
