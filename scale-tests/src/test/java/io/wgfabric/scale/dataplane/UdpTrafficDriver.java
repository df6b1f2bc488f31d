package io.wgfabric.scale.dataplane;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.dataplane.UdpProbe.ProbeStats;
import io.wgfabric.scale.dataplane.UdpProbe.SendCount;
import io.wgfabric.scale.probe.ProbeClient;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** Runs bidirectional UDP traffic between pairs of nodes and collects loss statistics. Not thread-safe. */
public final class UdpTrafficDriver implements AutoCloseable {
    /** How long to wait for in-flight datagrams after sending stops. Any that are still missing count as lost. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final List<NodeDriver> nodes;
    private final Map<NodeDriver, ProbeClient> probes = new LinkedHashMap<>();

    private UdpTrafficDriver(List<NodeDriver> nodes) {
        this.nodes = nodes;
    }

    /** Two nodes that exchange datagrams. */
    public record NodePair(NodeDriver first, NodeDriver second) {
        private boolean contains(NodeDriver node) {
            return first == node || second == node;
        }

        private NodeDriver partner(NodeDriver node) {
            return first == node ? second : first;
        }

        public static List<NodePair> all(List<NodeDriver> nodes) {
            List<NodePair> pairs = new ArrayList<>();
            for (int i = 0; i < nodes.size(); i++) {
                for (NodeDriver other : nodes.subList(i + 1, nodes.size())) {
                    pairs.add(new NodePair(nodes.get(i), other));
                }
            }
            return pairs;
        }

        /** Pairs one node with each of the others. */
        public static List<NodePair> star(NodeDriver center, List<NodeDriver> others) {
            return others.stream()
                    .filter(other -> other != center)
                    .map(other -> new NodePair(center, other))
                    .toList();
        }
    }

    /** The statistics of the datagrams sent from one node to another. */
    public record UdpFlow(
            NodeDriver from, NodeDriver to, long sent, UdpReceiveStats receiveStats, double maxSenderPauseMillis) {
        public long lost() {
            return sent - receiveStats.received();
        }

        boolean involves(NodeDriver node) {
            return from == node || to == node;
        }
    }

    /** Starts sending one datagram per interval in each direction between the given pairs of nodes. */
    public static UdpTrafficDriver start(ClusterDriver fabric, List<NodePair> pairs, Duration interval) {
        List<NodeDriver> nodes = fabric.nodes().stream()
                .filter(node -> pairs.stream().anyMatch(pair -> pair.contains(node)))
                .toList();
        UdpTrafficDriver driver = new UdpTrafficDriver(nodes);
        try {
            nodes.forEach(node -> driver.launch(node, pairs, interval));
            driver.probes.values().forEach(probe -> probe.call("go"));
            return driver;
        } catch (TestClusterException e) {
            driver.close();
            throw e;
        }
    }

    private void launch(NodeDriver node, List<NodePair> pairs, Duration interval) {
        List<String> partners = new ArrayList<>();
        for (NodePair pair : pairs) {
            if (pair.contains(node)) {
                NodeDriver partner = pair.partner(node);
                partners.add(nodes.indexOf(partner) + "=" + partner.v4());
            }
        }
        var probe = new ProbeClient(node.host(), UdpProbe.class);
        probes.put(node, probe);
        probe.call("configure", nodes.indexOf(node), interval.toMillis(), partners);
    }

    /** Returns the statistics so far. A few datagrams are always still in flight. */
    List<UdpFlow> currentFlows() {
        return query("report");
    }

    private List<UdpFlow> query(String command) {
        Map<NodeDriver, ProbeStats> statsByNode = new LinkedHashMap<>();
        probes.forEach(
                (node, probe) -> statsByNode.put(node, Json.mapper().readValue(probe.call(command), ProbeStats.class)));
        return toFlows(statsByNode);
    }

    /** Waits until every flow that matches the filter has delivered a new datagram, and returns the elapsed time. */
    public Duration awaitDelivery(Predicate<UdpFlow> filter, Duration timeout) {
        long start = System.nanoTime();
        Map<String, Long> before = receivedCounts(currentFlows());
        while (true) {
            List<UdpFlow> flows = currentFlows();
            Map<String, Long> after = receivedCounts(flows);
            List<String> stalled = flows.stream()
                    .filter(filter)
                    .map(UdpTrafficDriver::name)
                    .filter(name -> after.getOrDefault(name, 0L) <= before.getOrDefault(name, 0L))
                    .toList();
            Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
            if (stalled.isEmpty()) {
                return elapsed;
            }
            if (elapsed.compareTo(timeout) > 0) {
                throw new TestClusterException(
                        "no datagram arrived within " + timeout.toSeconds() + " s on flows " + stalled);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private static String name(UdpFlow flow) {
        return flow.from() + " → " + flow.to();
    }

    private static Map<String, Long> receivedCounts(List<UdpFlow> flows) {
        Map<String, Long> counts = new TreeMap<>();
        flows.forEach(entry -> counts.put(name(entry), entry.receiveStats().received()));
        return counts;
    }

    /** Stops sending, waits for in-flight datagrams and returns the final statistics. */
    public List<UdpFlow> stop() {
        List<UdpFlow> flows = query("stop");
        long deadline = System.nanoTime() + DRAIN_TIMEOUT.toNanos();
        while (flows.stream().anyMatch(entry -> entry.lost() > 0) && System.nanoTime() < deadline) {
            LockSupport.parkNanos(POLL_NANOS);
            flows = query("report");
        }
        close();
        return flows;
    }

    private List<UdpFlow> toFlows(Map<NodeDriver, ProbeStats> statsByNode) {
        List<UdpFlow> flows = new ArrayList<>();
        statsByNode.forEach((from, stats) -> {
            for (SendCount sent : stats.sent()) {
                NodeDriver to = nodes.get(sent.to());
                UdpReceiveStats receiveStats = Objects.requireNonNull(statsByNode.get(to)).heard().stream()
                        .filter(entry -> entry.from() == nodes.indexOf(from))
                        .findFirst()
                        .orElseThrow();
                flows.add(new UdpFlow(from, to, sent.count(), receiveStats, stats.longestPauseMillis()));
            }
        });
        return flows;
    }

    static String table(List<UdpFlow> flows) {
        MarkdownTable table = new MarkdownTable(
                "flow",
                "sent",
                "received",
                "lost",
                "duplicates",
                "reordered",
                "max gap, ms",
                "max delay, ms",
                "max sender pause, ms");
        for (UdpFlow entry : flows) {
            table.addRow(
                    name(entry),
                    Long.toString(entry.sent()),
                    Long.toString(entry.receiveStats().received()),
                    Long.toString(entry.lost()),
                    Long.toString(entry.receiveStats().duplicates()),
                    Long.toString(entry.receiveStats().overtaken()),
                    formatMillis(entry.receiveStats().longestGapMillis()),
                    formatMillis(entry.receiveStats().longestDelayMillis()),
                    formatMillis(entry.maxSenderPauseMillis()));
        }
        return table.toString();
    }

    private static String formatMillis(double value) {
        return String.format(Locale.ROOT, "%.0f", value);
    }

    @Override
    public void close() {
        probes.values().forEach(ProbeClient::close);
    }
}
