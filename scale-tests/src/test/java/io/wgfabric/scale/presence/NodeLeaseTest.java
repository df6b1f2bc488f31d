package io.wgfabric.scale.presence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.wire.Lease;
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

/** Tests how the managers of 30 idle nodes notice the failure of one node, of many nodes, and of one manager. */
@Tag("nodes")
final class NodeLeaseTest extends NamespaceTestBase {

    private static final int PEERS = 27;
    private static final Lease LEASE = Lease.forCluster(30);

    /** The last peers are ephemeral, with the shortest grace period. They are more than a fifth of the nodes. */
    private static final int EPHEMERAL_PEERS = 7;

    private final List<NodeDriver> peers = IntStream.rangeClosed(1, PEERS)
            .mapToObj(number -> joinThroughFirstManager("p" + number, number > PEERS - EPHEMERAL_PEERS))
            .toList();

    NodeLeaseTest() {
        super(3, "idle cluster", "result");
        cluster.awaitMesh();
    }

    private NodeDriver joinThroughFirstManager(String name, boolean isEphemeral) {
        NodeDriver peer = cluster.createNode(NodeRole.PEER, addHost(name));
        peer.launch(
                isEphemeral
                        ? cluster.createToken(NodeRole.PEER, 1, "--ephemeral", "--grace", "15s")
                        : cluster.peerToken(),
                "--manager",
                cluster.managers().get(0).apiAddress());
        peer.awaitReady();
        return peer;
    }

    private double heartbeatCount() {
        return metric(cluster.managers(), "fabric_http_requests_seconds_count", "/v1/heartbeat");
    }

    private double metric(List<NodeDriver> managers, String name, String label) {
        return managers.stream()
                .flatMap(manager -> cluster.restClient()
                        .send(manager, "GET", "/metrics", "-", null)
                        .body()
                        .lines())
                .filter(line -> line.startsWith(name) && line.contains(label))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Returns the names of the nodes for which any of the managers reports a matching status. */
    private Set<String> nodesWithStatus(List<NodeDriver> managers, Predicate<String> status) {
        Set<String> names = new TreeSet<>();
        for (NodeDriver manager : managers) {
            JsonNode page = Await.value(
                    "the node list of " + manager,
                    () -> cluster.restClient().get(manager, "/v1/nodes", Await.DEFAULT_TIMEOUT));
            for (JsonNode row : page.path("items")) {
                if (status.test(row.path("status").asString())) {
                    names.add(row.path("name").asString());
                }
            }
        }
        return names;
    }

    private boolean allOnline() {
        return nodesWithStatus(cluster.managers(), status -> !status.equals("online"))
                .isEmpty();
    }

    @Test
    @Order(1)
    void nodesStayOnlineWithOneHeartbeatPerRenewal() {
        await("all nodes to be online", this::allOnline);
        double before = heartbeatCount();
        assertFalse(Await.poll(LEASE.renewEvery().multipliedBy(4), () -> !allOnline()), "all nodes must stay online");
        double perNode = (heartbeatCount() - before) / cluster.nodes().size();

        table.addRow("heartbeats per node in four renewal intervals", "%.1f".formatted(perNode));
        assertTrue(perNode > 3 && perNode < 6, "heartbeats per node: " + perNode);
    }

    @Test
    @Order(2)
    void reportsKilledDisconnectedAndFrozenNodesOffline() {
        NodeDriver killed = peers.get(4);
        NodeDriver disconnected = peers.get(0);
        NodeDriver frozen = peers.get(1);
        disconnected.disconnect();
        frozen.pause();
        killed.kill();
        long startNanos = System.nanoTime();
        for (NodeDriver manager : cluster.managers()) {
            await(
                    "the three nodes to be reported offline",
                    () -> nodesWithStatus(List.of(manager), "offline"::equals).equals(Set.of("p1", "p2", "p5")));
        }
        Duration detectionTime = Durations.since(startNanos);
        disconnected.reconnect();
        frozen.unpause();
        killed.restart();
        table.addRow("time to detect a killed, a disconnected and a frozen node", detectionTime);
        checkLatency("failed nodes are reported offline", 30, detectionTime);
        await(
                "the three nodes to be back online",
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
    void peersLeaveAManagerThatStopsResponding() {
        // The peers watch the manager through which they joined.
        NodeDriver lostManager = cluster.managers().get(0);
        List<NodeDriver> survivors = cluster.managers().subList(1, 3);
        await("all nodes to be online", this::allOnline);
        lostManager.disconnect();

        Duration moveTime = await(
                "all peers to watch another manager",
                () -> metric(survivors, "fabric_watch_streams", "") >= PEERS + survivors.size());
        table.addRow("time until all peers watch another manager", moveTime);
        checkLatency("peers leave a silent manager", 15, moveTime);
        await(
                "only the manager to be offline",
                () -> nodesWithStatus(survivors, status -> !status.equals("online"))
                        .equals(Set.of(lostManager.name())));

        lostManager.reconnect();
        await("all nodes to be online", this::allOnline);
    }

    @Test
    @Order(5)
    void keepsEphemeralNodesWhileManyAreOffline() {
        List<NodeDriver> ephemeral = peers.subList(PEERS - EPHEMERAL_PEERS, PEERS);
        int nodeCount = cluster.nodes().size();
        ephemeral.forEach(NodeDriver::disconnect);
        await(
                "the ephemeral nodes to be offline",
                () -> nodesWithStatus(cluster.managers(), "offline"::equals).size() == EPHEMERAL_PEERS);

        assertFalse(Await.poll(LEASE.ttl(), () -> listedNodes() < nodeCount), "no node may be removed");
        assertTrue(cluster.runCliJson("status").path("massFailure").asBoolean());
        assertEquals(3, metric(cluster.managers(), "fabric_mass_failure", ""));

        ephemeral.stream().skip(1).forEach(NodeDriver::reconnect);
        await("only the node that has not returned to be removed", () -> listedNodes() == nodeCount - 1 && allOnline());
    }

    private int listedNodes() {
        return nodesWithStatus(cluster.managers(), status -> true).size();
    }
}
