package io.wgfabric.scale.bench;

import io.wgfabric.api.Address;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.netns.NamespaceHost;
import io.wgfabric.simulation.netns.NamespaceNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Compares the bytes per second through a fabric's interfaces with those through interfaces made by hand on the same
 * two machines: TCP by iperf3, both in turn. The fabric has a share in neither, so anything but 1.0 is a wrong MTU, a
 * wrong route, or noise. Needs root, iperf3 and wireguard-tools.
 */
public final class Throughput {
    private static final String FABRIC = "fabric";
    private static final String HAND = "by hand";

    /** The interface that is made by hand. */
    private static final String BY_HAND = "wgh0";

    private static final int PORT = 51_900;
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Run run;
    private final Map<String, List<Double>> rates = new LinkedHashMap<>();

    /** Bits per second by way, a figure a round. */
    record Result(String machine, int seconds, Map<String, List<Double>> rates, double ratio) {}

    private Throughput(Run run) {
        this.run = run;
    }

    /** {@code -Dbench.rounds=} and {@code -Dbench.seconds=} change the length. */
    public static void main(String[] arguments) throws Exception {
        try (Run run = Run.begin("throughput");
                FabricCluster fabric = FabricCluster.of(1, 2)
                        .withEngine(FabricCluster.Engine.NETNS)
                        .start()) {
            fabric.awaitMesh().requireComplete();
            new Throughput(run).measure(fabric.network(), fabric.node("p1"), fabric.node("p2"));
        }
    }

    private void measure(NamespaceNetwork network, FabricNode one, FabricNode other) throws IOException {
        Address byHand = makeByHand(network, one.host(), other.host());
        Map<String, Address> ways = new LinkedHashMap<>();
        ways.put(FABRIC, other.v4());
        ways.put(HAND, byHand);
        ways.put("without WireGuard", other.host().address());
        int seconds = Run.number("seconds", 4);
        Process server = other.host()
                .spawn(Map.of(), network.logDirectory().resolve("iperf3-server.log"), List.of("iperf3", "-s"));
        try {
            ways.values().forEach(target -> flow(one.host(), target, 1));
            for (int round = 0; round < Run.number("rounds", 7); round++) {
                run.load();
                ways.forEach((name, target) ->
                        rates.computeIfAbsent(name, key -> new ArrayList<>()).add(flow(one.host(), target, seconds)));
            }
        } finally {
            server.destroyForcibly();
        }
        List<Double> ratios = new ArrayList<>();
        List<Double> fabric = rates.getOrDefault(FABRIC, List.of());
        List<Double> hand = rates.getOrDefault(HAND, List.of());
        for (int round = 0; round < fabric.size(); round++) {
            ratios.add(fabric.get(round) / hand.get(round));
        }
        Table table = new Table("way", "median Mbit/s", "least", "most");
        rates.forEach((name, all) -> table.row(
                name,
                megabits(Run.median(all)),
                megabits(all.stream().mapToDouble(rate -> rate).min().orElse(0)),
                megabits(Run.worst(all))));
        double ratio = Run.median(ratios);
        run.show(table);
        Run.say("fabric / by hand: %.3f, the median of %d rounds. %s", ratio, ratios.size(), run.machine());
        run.write(new Result(run.machine(), seconds, rates, ratio));
    }

    private static String megabits(double bits) {
        return String.format(Locale.ROOT, "%,.0f", bits / 1e6);
    }

    /** Returns the bits per second of one TCP connection to a server of iperf3. */
    static double flow(NamespaceHost from, Address to, int seconds) {
        List<String> command = List.of("iperf3", "-J", "-c", to.toString(), "-t", Integer.toString(seconds));
        Shell.Result result = from.run(LIMIT, Map.of(), command);
        if (!result.ok()) {
            throw new LabException("iperf3 failed: " + result.reason() + result.out());
        }
        return Json.mapper()
                .readTree(result.out())
                .path("end")
                .path("sum_received")
                .path("bits_per_second")
                .asDouble(0);
    }

    /** @return the other end's address */
    private static Address makeByHand(NamespaceNetwork network, NamespaceHost one, NamespaceHost other) {
        Address near = Address.parse("192.168.77.1");
        Address far = Address.parse("192.168.77.2");
        String here = make(network, one, near);
        String there = make(network, other, far);
        meet(one, there, far, other);
        meet(other, here, near, one);
        return far;
    }

    /** @return its public key */
    private static String make(NamespaceNetwork network, NamespaceHost host, Address address) {
        if (network.kernelHasWireGuard()) {
            host.runChecked("ip", "link", "add", BY_HAND, "type", "wireguard");
        } else {
            host.runChecked("wireguard-go", BY_HAND);
        }
        String key = network.directory().resolve(host.name() + "-by-hand.key").toString();
        host.runChecked("sh", "-c", "umask 077; wg genkey >\"$0\"", key);
        host.runChecked("wg", "set", BY_HAND, "listen-port", Integer.toString(PORT), "private-key", key);
        host.runChecked("ip", "addr", "add", address + "/24", "dev", BY_HAND);
        host.runChecked("ip", "link", "set", BY_HAND, "mtu", Integer.toString(Netmap.DEFAULT_MTU), "up");
        return host.runChecked("wg", "show", BY_HAND, "public-key").out().strip();
    }

    private static void meet(NamespaceHost host, String key, Address address, NamespaceHost at) {
        host.runChecked(
                "wg",
                "set",
                BY_HAND,
                "peer",
                key,
                "allowed-ips",
                address + "/32",
                "endpoint",
                at.address() + ":" + PORT);
    }
}
