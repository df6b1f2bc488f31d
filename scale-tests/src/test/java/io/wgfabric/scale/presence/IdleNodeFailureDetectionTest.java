package io.wgfabric.scale.presence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests that the failure of an idle node is detected promptly. Idle nodes skip heartbeats and reconcile passes. */
@Tag("nodes")
final class IdleNodeFailureDetectionTest extends NamespaceTestBase {

    private static final int PEERS = 18;
    private static final Duration WINDOW = Duration.ofSeconds(50);

    private final List<NodeDriver> peers = IntStream.rangeClosed(1, PEERS)
            .mapToObj(number -> joinThroughFirstManager("p" + number))
            .toList();

    IdleNodeFailureDetectionTest() {
        super(3, "idle cluster", "result");
        cluster.awaitMesh();
    }

    private NodeDriver joinThroughFirstManager(String name) {
        NodeDriver peer = cluster.createNode(NodeRole.PEER, addHost(name));
        peer.launch(cluster.peerToken(), "--manager", cluster.managers().get(0).apiAddress());
        peer.awaitReady();
        return peer;
    }

    private double heartbeatCount() {
        return cluster.managers().stream()
                .flatMap(manager -> cluster.restClient()
                        .send(manager, "GET", "/metrics", "-", null)
                        .body()
                        .lines())
                .filter(line -> line.startsWith("fabric_http_requests_seconds_count") && line.contains("/v1/heartbeat"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Returns the names of the nodes for which any of the managers reports a matching status. */
    private Set<String> nodesWithStatus(List<NodeDriver> managers, Predicate<String> status) {
        Set<String> names = new TreeSet<>();
        for (NodeDriver manager : managers) {
            for (JsonNode row :
                    cluster.restClient().get(manager, "/v1/nodes").orElseThrow().path("items")) {
                if (status.test(row.path("status").asString())) {
                    names.add(row.path("name").asString());
                }
            }
        }
        return names;
    }

    private String lastSeen(NodeDriver manager, NodeDriver node) {
        return cluster.restClient()
                .get(manager, "/v1/nodes/" + node.name())
                .orElseThrow()
                .required("lastSeen")
                .asString();
    }

    private boolean allOnline() {
        return nodesWithStatus(cluster.managers(), status -> !status.equals("online"))
                .isEmpty();
    }

    @Test
    @Order(1)
    void nodesStayOnlineWithFewHeartbeats() {
        await("all nodes to be online", this::allOnline);
        int nodeCount = cluster.nodes().size();
        double[] heartbeatsPerNode = {0};
        // A node that is not idle sends ten heartbeats in this interval, plus three to a second manager.
        Await.until("the heartbeat rate to drop", () -> {
            double before = heartbeatCount();
            assertFalse(Await.poll(WINDOW, () -> !allOnline()), "all nodes must stay online");
            heartbeatsPerNode[0] = (heartbeatCount() - before) / nodeCount;
            return heartbeatsPerNode[0] <= 2.5;
        });
        table.addRow("heartbeats per node in 50 s", "%.1f".formatted(heartbeatsPerNode[0]));
    }

    @Test
    @Order(2)
    void reportsDisconnectedAndFrozenNodesOffline() {
        NodeDriver disconnected = peers.get(0);
        NodeDriver frozen = peers.get(1);
        disconnected.disconnect();
        frozen.pause();
        long startNanos = System.nanoTime();
        for (NodeDriver manager : cluster.managers()) {
            await(
                    "p1 and p2 to be reported offline",
                    () -> nodesWithStatus(List.of(manager), "offline"::equals).equals(Set.of("p1", "p2")));
        }
        Duration detectionTime = Durations.since(startNanos);
        disconnected.reconnect();
        frozen.unpause();
        table.addRow("time to detect a disconnected and a frozen node", detectionTime);
        checkLatency("failed nodes are reported offline", 15, detectionTime);
        await(
                "p1 and p2 to be back online",
                () -> nodesWithStatus(cluster.managers(), "offline"::equals).isEmpty());
    }

    @Test
    @Order(3)
    void restoresDeletedPeerEntryOnDemand() {
        NodeDriver source = peers.get(2);
        NodeDriver target = peers.get(3);
        source.runChecked("wg", "set", NodeDriver.INTERFACE, "peer", target.publicKey(), "remove");
        try (ContinuousPing pings = source.startPing(target.v4(), Duration.ofSeconds(1))) {
            Duration restoreTime = await("the deleted peer entry to be restored", () -> source.isDirect(target));
            table.addRow("time to restore a deleted peer entry", restoreTime);
            checkLatency("a deleted peer entry is restored", 7, restoreTime);
            pings.awaitReplies(1);
        }
    }

    @Test
    @Order(4)
    void peersStayOnlineWhenTheirManagerDisconnects() {
        // The peers watch the manager through which they joined.
        NodeDriver lostManager = cluster.managers().get(0);
        List<NodeDriver> survivors = cluster.managers().subList(1, 3);
        await("all nodes to be online", this::allOnline);
        // The worst moment: the peers have just answered a probe that the other managers do not know about.
        NodeDriver idlePeer = peers.get(PEERS - 1);
        String lastSeen = lastSeen(lostManager, idlePeer);
        Await.until(
                "a probe to be answered", () -> !lastSeen(lostManager, idlePeer).equals(lastSeen));
        lostManager.disconnect();
        Set<String> offline = new TreeSet<>();
        boolean peerWentOffline = Await.poll(Timing.DEFAULT.offlineAfter().multipliedBy(2), () -> {
            offline.addAll(nodesWithStatus(survivors, "offline"::equals));
            return offline.stream().anyMatch(name -> !name.equals(lostManager.name()));
        });
        assertFalse(peerWentOffline, offline::toString);
        assertEquals(Set.of(lostManager.name()), offline);
    }
}
