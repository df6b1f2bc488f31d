package io.wgfabric.scale.bench;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.function.ObjDoubleConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The scenarios of {@link ConnectivityBenchmark} that measure the path between two peers. Paths are blocked on the
 * router between the peers, so that neither gets a local error.
 */
final class PathScenarios {
    private static final int TRIALS = BenchmarkRun.intOption("trials", 4);
    private static final int WIREGUARD_PORT = 51_820;
    private static final double NO_CONNECTION = Double.POSITIVE_INFINITY;
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(45);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** The packet rates of {@link ConnectivityMetric#OUTAGES}. */
    private static final List<Integer> RATES = List.of(1, 5, 100);

    /** The UDP length of a WireGuard message that carries a ping of the default size. */
    private static final int PING_UDP_LENGTH = 136;

    private static final Pattern ROUND_TRIP = Pattern.compile("time=([\\d.]+) ms");
    private static final Pattern REPLY_TIME = Pattern.compile("\\[([\\d.]+)\\].* \\d+ bytes");

    private PathScenarios() {}

    /** Blocks the direct path of pairs that exchange pings. Each trial has its own pair, so no path must recover. */
    static void failover(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        try (ClusterDriver cluster = start(build)) {
            List<NodeDriver> senders = addPeers(build, cluster, RATES.size(), number -> lanHost(cluster, number));
            List<NodeDriver> receivers = addPeers(
                    build, cluster, Math.max(TRIALS, RATES.size()), number -> lanHost(cluster, RATES.size() + number));
            for (int trial = 0; trial < TRIALS; trial++) {
                List<Flow> flows = new ArrayList<>();
                for (int i = 0; i < RATES.size(); i++) {
                    flows.add(new Flow(
                            cluster, senders.get(i), receivers.get((trial + i) % receivers.size()), RATES.get(i)));
                }
                flows.forEach(Flow::awaitDirect);
                // The random part keeps the failure out of phase with the agents' timers.
                Await.sleep(Duration.ofMillis(ThreadLocalRandom.current().nextLong(6_000, 11_000)));
                flows.forEach(Flow::block);
                for (int i = 0; i < flows.size(); i++) {
                    results.accept(
                            ConnectivityMetric.OUTAGES.get(i), flows.get(i).awaitOutageSeconds());
                }
            }
        }
    }

    /** A continuous ping between two peers. */
    private static final class Flow {
        private final NamespaceTestHost router;
        private final String table;
        private final List<String> directions;
        private final int rate;
        private final Path log;
        private final Process ping;
        private double blockedAt;

        Flow(ClusterDriver cluster, NodeDriver from, NodeDriver to, int rate) {
            this.rate = rate;
            router = cluster.network().backbone();
            table = from + "-" + to;
            directions = between(from, to);
            addRules(router, table, directions, "udp length " + PING_UDP_LENGTH + " counter");
            log = Path.of(from.host().newTempPath());
            ping = from.host()
                    .spawn(Map.of(), log, ExternalCommandRunner.args("ping", "-nD", "-i", 1.0 / rate, to.v4()));
        }

        void awaitDirect() {
            Await.until("the pings of " + table + " to take the direct path", () -> {
                Await.sleep(POLL_INTERVAL);
                return router.countedPackets(table) >= 4 && !replyTimes(log).isEmpty();
            });
        }

        void block() {
            addRules(router, table, directions, "drop");
            blockedAt = System.currentTimeMillis() / 1e3;
        }

        /** Returns the longest time by which a reply was overdue since the path was blocked, and stops the pings. */
        double awaitOutageSeconds() {
            boolean recovered = Await.poll(RECOVERY_TIMEOUT, () -> {
                Await.sleep(POLL_INTERVAL);
                return replyTimes(log).stream().filter(time -> time > blockedAt).count() > 3L * rate;
            });
            ping.destroy();
            List<Double> times = replyTimes(log);
            double longestGap = IntStream.range(1, times.size())
                    .filter(i -> times.get(i) > blockedAt)
                    .mapToDouble(i -> times.get(i) - times.get(i - 1))
                    .max()
                    .orElse(NO_CONNECTION);
            return recovered ? Math.max(0, longestGap - 1.0 / rate) : NO_CONNECTION;
        }
    }

    /** Sends one ping from each of several peers to the next, which it has never talked to. */
    static void firstPacket(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        try (ClusterDriver cluster = start(build)) {
            List<NodeDriver> onLan = addPeers(build, cluster, TRIALS + 1, number -> lanHost(cluster, number));
            List<NodeDriver> behindNats = addPeers(build, cluster, TRIALS + 1, number -> natHost(cluster, number));
            Await.sleep(ClusterCostScenarios.warmup());
            for (int trial = 0; trial < TRIALS; trial++) {
                results.accept(
                        ConnectivityMetric.FIRST_PACKET_LAN, pingSeconds(onLan.get(trial), onLan.get(trial + 1), 10));
                results.accept(
                        ConnectivityMetric.FIRST_PACKET_NAT,
                        pingSeconds(behindNats.get(trial), behindNats.get(trial + 1), 10));
            }
        }
    }

    /** Starts an agent whose host has lost its interfaces, as in a reboot. */
    static void restart(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        try (ClusterDriver cluster = build.cluster(1).withRoutedNetwork().start()) {
            List<NodeDriver> peers = addPeers(build, cluster, 2, number -> lanHost(cluster, number));
            NodeDriver peer = peers.get(1);
            Address target = peers.get(0).v4();
            var unused = peer.machine().awaitPing(target);
            for (int trial = 0; trial < TRIALS; trial++) {
                peer.host().powerOff();
                results.accept(ConnectivityMetric.RESTART, relaunchSeconds(peer, target));
            }
        }
    }

    /** Uses one process for all pings, because starting one for each attempt would take a CPU away from the agent. */
    private static double relaunchSeconds(NodeDriver peer, Address target) {
        Path log = Path.of(peer.host().newTempPath());
        Process ping =
                peer.host().spawn(Map.of(), log, ExternalCommandRunner.args("fping", "-lD", "-p20", "-t2000", target));
        double launchedAt = System.currentTimeMillis() / 1e3;
        peer.relaunch();
        Await.until("a ping reply from " + target + " to " + peer, () -> {
            Await.sleep(POLL_INTERVAL);
            return !replyTimes(log).isEmpty();
        });
        ping.destroy();
        return replyTimes(log).get(0) - launchedAt;
    }

    private static List<Double> replyTimes(Path log) {
        return REPLY_TIME
                .matcher(TestFileUtils.read(log, 0))
                .results()
                .map(reply -> Double.parseDouble(reply.group(1)))
                .toList();
    }

    private static double pingSeconds(NodeDriver from, NodeDriver to, int timeoutSeconds) {
        Matcher reply = ROUND_TRIP.matcher(
                from.run("ping", "-nc1", "-W" + timeoutSeconds, to.v4().toString())
                        .out());
        return reply.find() ? Double.parseDouble(reply.group(1)) / 1e3 : NO_CONNECTION;
    }

    /** Measures TCP throughput with the direct path blocked, then also all UDP of one peer, then of both. */
    static void relay(BenchmarkedBuild build, ObjDoubleConsumer<ConnectivityMetric> results) {
        try (ClusterDriver cluster = start(build)) {
            List<NodeDriver> peers = addPeers(build, cluster, 2, number -> lanHost(cluster, number));
            NodeDriver sender = peers.get(0);
            NodeDriver receiver = peers.get(1);
            NamespaceTestHost router = cluster.network().backbone();
            var unused = receiver.host()
                    .spawn(Map.of(), cluster.logDirectory().resolve("iperf3.log"), List.of("iperf3", "-s"));
            Await.until(
                    "iperf3 to listen", () -> receiver.run("ss", "-Hltn").out().contains(":5201"));

            addRules(router, "relay", between(sender, receiver), "drop");
            measureThroughput(sender, receiver, ConnectivityMetric.UDP_RELAY, results);

            blockUdp(router, sender);
            measureThroughput(sender, receiver, ConnectivityMetric.TLS_RELAY_ONE, results);
            blockUdp(router, receiver);
            measureThroughput(sender, receiver, ConnectivityMetric.TLS_RELAY_BOTH, results);
        }
    }

    private static void blockUdp(NamespaceTestHost router, NodeDriver peer) {
        List<String> directions = List.of("ip saddr " + peer.address(), "ip daddr " + peer.address());
        addRules(router, "relay", directions, "meta l4proto udp drop");
    }

    private static void measureThroughput(
            NodeDriver sender,
            NodeDriver receiver,
            ConnectivityMetric metric,
            ObjDoubleConsumer<ConnectivityMetric> results) {
        if (!Await.poll(RECOVERY_TIMEOUT, () -> pingSeconds(sender, receiver, 1) != NO_CONNECTION)) {
            results.accept(metric, NO_CONNECTION);
            return;
        }
        // The first transfer warms up the relay.
        var unused = Iperf.measureBitsPerSecond(sender.host(), receiver.v4(), 2);
        for (int trial = 0; trial < TRIALS; trial++) {
            results.accept(metric, Iperf.measureBitsPerSecond(sender.host(), receiver.v4(), 2) / 1e6);
        }
    }

    private static ClusterDriver start(BenchmarkedBuild build) {
        return build.cluster(3).withRoutedNetwork().start();
    }

    /** Adds peers without sending any packet through their tunnels. */
    private static List<NodeDriver> addPeers(
            BenchmarkedBuild build, ClusterDriver cluster, int count, IntFunction<NamespaceTestHost> hosts) {
        List<NodeDriver> peers = IntStream.rangeClosed(1, count)
                .mapToObj(number -> cluster.createNode(NodeRole.PEER, hosts.apply(number)))
                .toList();
        peers.forEach(peer -> peer.launch(cluster.peerToken()));
        peers.forEach(NodeDriver::awaitReady);
        build.observeRuntime(peers.get(0));
        return peers;
    }

    private static NamespaceTestHost lanHost(ClusterDriver cluster, int number) {
        return cluster.network().add("p" + number, NodeRole.PEER, number);
    }

    private static NamespaceTestHost natHost(ClusterDriver cluster, int number) {
        NamespaceTestHost router = cluster.network().add("r" + number, "198.51.100." + number);
        var unused = NatRouter.enable(router, NatRouter.Mapping.INDEPENDENT, WIREGUARD_PORT);
        return cluster.network().addBehind(router, "n" + number, "10.1." + number + ".2");
    }

    /** Returns the nftables matches for the two directions of a direct path. */
    private static List<String> between(NodeDriver a, NodeDriver b) {
        String match = "ip saddr %s ip daddr %s";
        return List.of(match.formatted(a.address(), b.address()), match.formatted(b.address(), a.address()));
    }

    private static void addRules(NamespaceTestHost router, String table, List<String> matches, String statement) {
        StringBuilder rules = new StringBuilder();
        matches.forEach(
                match -> rules.append(match).append(' ').append(statement).append("; "));
        router.nft(
                "table inet %s { chain forward { type filter hook forward priority 0; %s}; }".formatted(table, rules));
    }
}
