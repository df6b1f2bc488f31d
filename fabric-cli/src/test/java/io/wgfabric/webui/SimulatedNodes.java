package io.wgfabric.webui;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Simulates nodes without WireGuard interfaces. They join normally and report whatever tunnel status the test sets. */
final class SimulatedNodes implements AutoCloseable {
    private static final String BACKEND = "kernel 6.1";
    private static final long MEGABYTE = 1_000_000;

    /** The handshake age to report for an expired WireGuard session. */
    private static final long EXPIRED_SESSION_SECONDS = 400;

    /** Supplies the tunnel status that a simulated node reports for a peer. Null means no report. */
    interface PairReporter {
        @Nullable TunnelStatus report(String name, String other, NodeId otherId);
    }

    private record HeartbeatSender(NodeId id, ControlPlaneClient client) {}

    private final Path root;
    private final PairReporter pairReporter;
    private final Map<String, HeartbeatSender> senders = new ConcurrentSkipListMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Set<String> stopped = ConcurrentHashMap.newKeySet();
    private final Map<String, List<NodeName>> services = new ConcurrentHashMap<>();
    private int rounds;

    SimulatedNodes(Path root, PairReporter pairReporter) {
        this.root = root;
        this.pairReporter = pairReporter;
        var unused = timer.scheduleWithFixedDelay(
                this::sendHeartbeats, 0, Lease.INITIAL.renewEvery().toMillis() / 4, TimeUnit.MILLISECONDS);
    }

    /** Joins a peer and starts sending its heartbeats. */
    NodeId join(String name, String token) throws IOException {
        LocalNodeStore store = new LocalNodeStore(root.resolve("nodes").resolve(name));
        TestCluster.joinAsPeer(store, name, token);
        return startHeartbeats(name, store);
    }

    /** Starts sending heartbeats for a node that has already joined. */
    NodeId startHeartbeats(String name, LocalNodeStore store) throws IOException {
        HeartbeatSender sender = new HeartbeatSender(store.identity().node(), NodeClientFactory.of(store));
        senders.put(name, sender);
        return sender.id();
    }

    /** Makes a node announce a service in its heartbeats. */
    void announce(String name, String service) {
        services.put(name, List.of(new NodeName(service)));
    }

    /** Stops a node's heartbeats. The other nodes then report their sessions with it as expired. */
    void stopHeartbeats(String name) {
        stopped.add(name);
    }

    private void sendHeartbeats() {
        int round = rounds++;
        for (Map.Entry<String, HeartbeatSender> entry : new TreeMap<>(senders).entrySet()) {
            if (stopped.contains(entry.getKey())) {
                continue;
            }
            try {
                Heartbeat heartbeat = heartbeat(entry.getKey(), round);
                entry.getValue().client().call("POST", "/v1/heartbeat", heartbeat, String.class);
            } catch (RuntimeException e) {
                // The manager may be down or may reject the node. The next heartbeat retries.
            }
        }
    }

    private @Nullable TunnelStatus report(String name, String other, NodeId otherId) {
        return stopped.contains(other)
                ? TunnelStatus.direct(otherId, EXPIRED_SESSION_SECONDS)
                : pairReporter.report(name, other, otherId);
    }

    private Heartbeat heartbeat(String name, int round) {
        List<TunnelStatus> reports = new TreeMap<>(senders)
                .entrySet().stream()
                        .filter(other -> !other.getKey().equals(name))
                        .map(other ->
                                report(name, other.getKey(), other.getValue().id()))
                        .filter(report -> report != null)
                        .toList();
        List<TunnelStatus> rotated = new ArrayList<>(reports);
        Collections.rotate(rotated, -round * Heartbeat.MAX_TUNNELS);
        List<TunnelStatus> sample = rotated.subList(0, Math.min(reports.size(), Heartbeat.MAX_TUNNELS));
        long newest = reports.stream()
                .filter(report -> report.handshakeSeconds() != null)
                .mapToLong(report -> report.handshakeSeconds())
                .min()
                .orElse(0);
        long oldest = reports.stream()
                .filter(report -> report.handshakeSeconds() != null && report.handshakeSeconds() <= 180)
                .mapToLong(report -> report.handshakeSeconds())
                .max()
                .orElse(0);
        int live = (int) reports.stream()
                .filter(report ->
                        report.via() != null || (report.handshakeSeconds() != null && report.handshakeSeconds() <= 180))
                .count();
        TrafficStats traffic =
                new TrafficStats(newest, oldest, MEGABYTE * (1 + name.length()) * (round + 1), MEGABYTE * (round + 2));
        String version = BuildVersion.text();
        return Heartbeat.builder(1, new Revision(1), Revision.ZERO, version, BACKEND)
                .os(name.contains("laptop") ? "macOS" : "Linux")
                .peers(live)
                .services(services.getOrDefault(name, List.of()))
                .traffic(traffic)
                .tunnels(sample)
                .build();
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
