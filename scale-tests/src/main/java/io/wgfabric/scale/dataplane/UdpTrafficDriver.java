package io.wgfabric.scale.dataplane;

import io.wgfabric.core.codec.Json;
import io.wgfabric.scale.dataplane.UdpProbeMain.ProbeStats;
import io.wgfabric.scale.dataplane.UdpProbeMain.SendCount;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.machine.TestClusterException;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
final class UdpTrafficDriver implements AutoCloseable {
    /** How long to wait for in-flight datagrams after sending stops. Any that are still missing count as lost. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final List<FabricNode> nodes;
    private final Map<FabricNode, ProbeProcess> probes = new LinkedHashMap<>();

    private UdpTrafficDriver(List<FabricNode> nodes) {
        this.nodes = nodes;
    }

    /** Two nodes that exchange datagrams. */
    record NodePair(FabricNode first, FabricNode second) {
        private boolean contains(FabricNode node) {
            return first == node || second == node;
        }

        private FabricNode partner(FabricNode node) {
            return first == node ? second : first;
        }

        static List<NodePair> all(List<FabricNode> nodes) {
            List<NodePair> pairs = new ArrayList<>();
            for (int i = 0; i < nodes.size(); i++) {
                for (FabricNode other : nodes.subList(i + 1, nodes.size())) {
                    pairs.add(new NodePair(nodes.get(i), other));
                }
            }
            return pairs;
        }

        /** Pairs one node with each of the others. */
        static List<NodePair> star(FabricNode center, List<FabricNode> others) {
            return others.stream()
                    .filter(other -> other != center)
                    .map(other -> new NodePair(center, other))
                    .toList();
        }
    }

    /** The statistics of the datagrams sent from one node to another. */
    record UdpFlow(
            FabricNode from, FabricNode to, long sent, UdpReceiveStats receiveStats, double maxSenderPauseMillis) {
        long lost() {
            return sent - receiveStats.received();
        }

        boolean involves(FabricNode node) {
            return from == node || to == node;
        }
    }

    private record ProbeProcess(Process process) {

        void sendCommand(String command) throws IOException {
            BufferedWriter in = process.outputWriter(StandardCharsets.UTF_8);
            in.write(command + "\n");
            in.flush();
        }

        ProbeStats readStats() throws IOException {
            String line = process.inputReader(StandardCharsets.UTF_8).readLine();
            if (line == null) {
                throw new IOException("UDP probe process exited unexpectedly");
            }
            return Json.mapper().readValue(line, ProbeStats.class);
        }
    }

    /** Starts sending one datagram per interval in each direction between the given pairs of nodes. */
    static UdpTrafficDriver start(FabricCluster fabric, List<NodePair> pairs, Duration interval) {
        List<FabricNode> nodes = fabric.nodes().stream()
                .filter(node -> pairs.stream().anyMatch(pair -> pair.contains(node)))
                .toList();
        UdpTrafficDriver driver = new UdpTrafficDriver(nodes);
        try {
            for (FabricNode node : nodes) {
                driver.probes.put(node, new ProbeProcess(driver.launch(node, pairs, interval)));
            }
            driver.readStats();
            driver.sendCommand("go");
            driver.readStats();
            return driver;
        } catch (IOException e) {
            driver.close();
            throw new TestClusterException("cannot start the UDP probes: " + e.getMessage(), e);
        }
    }

    private Process launch(FabricNode node, List<NodePair> pairs, Duration interval) {
        List<String> command = new ArrayList<>(JavaCommandLineBuilder.forMainClass(UdpProbeMain.class));
        command.add(Integer.toString(nodes.indexOf(node)));
        command.add(Long.toString(interval.toMillis()));
        for (NodePair pair : pairs) {
            if (pair.contains(node)) {
                FabricNode partner = pair.partner(node);
                command.add(nodes.indexOf(partner) + "=" + partner.v4());
            }
        }
        return node.host().spawnPiped(command);
    }

    private void sendCommand(String command) throws IOException {
        for (ProbeProcess probe : probes.values()) {
            probe.sendCommand(command);
        }
    }

    private Map<FabricNode, ProbeStats> readStats() throws IOException {
        Map<FabricNode, ProbeStats> statsByNode = new LinkedHashMap<>();
        for (Map.Entry<FabricNode, ProbeProcess> probe : probes.entrySet()) {
            statsByNode.put(probe.getKey(), probe.getValue().readStats());
        }
        return statsByNode;
    }

    /** Returns the statistics so far. A few datagrams are always still in flight. */
    List<UdpFlow> currentFlows() {
        return query("report");
    }

    private List<UdpFlow> query(String command) {
        try {
            sendCommand(command);
            return toFlows(readStats());
        } catch (IOException e) {
            throw new TestClusterException("cannot query the UDP probes: " + e.getMessage(), e);
        }
    }

    /** Waits until every flow that matches the filter has delivered a new datagram, and returns the elapsed time. */
    Duration awaitDelivery(Predicate<UdpFlow> filter, Duration timeout) {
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
    List<UdpFlow> stop() {
        List<UdpFlow> flows = query("stop");
        long deadline = System.nanoTime() + DRAIN_TIMEOUT.toNanos();
        while (flows.stream().anyMatch(entry -> entry.lost() > 0) && System.nanoTime() < deadline) {
            LockSupport.parkNanos(POLL_NANOS);
            flows = query("report");
        }
        close();
        return flows;
    }

    private List<UdpFlow> toFlows(Map<FabricNode, ProbeStats> statsByNode) {
        List<UdpFlow> flows = new ArrayList<>();
        statsByNode.forEach((from, stats) -> {
            for (SendCount sent : stats.sent()) {
                FabricNode to = nodes.get(sent.to());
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
        probes.values().forEach(probe -> probe.process().destroyForcibly());
    }
}
