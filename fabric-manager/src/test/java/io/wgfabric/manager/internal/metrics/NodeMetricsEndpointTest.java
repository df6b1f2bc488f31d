package io.wgfabric.manager.internal.metrics;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.presence.OutdatedNetmapDetector;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestManager.JoinedNode;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

/** Tests what {@code /metrics} reports about nodes: churn, key rotations and health. */
class NodeMetricsEndpointTest extends ManagerTestBase {
    private final TestRestClient admin = manager.operatorClient();

    @BeforeEach
    void freezeClock() {
        manager.clock.freeze();
    }

    /** Returns the labels and value of each sample of a metric, without quotes. */
    private List<String> samples(String metric) throws Exception {
        return admin.send("GET", "/metrics")
                .body()
                .lines()
                .filter(line -> line.matches(metric + "[{ ].*"))
                .map(line -> line.substring(metric.length()).replace("\"", "").strip())
                .toList();
    }

    private void assertNonZero(String metric, String... expected) throws Exception {
        assertEquals(
                List.of(expected),
                samples(metric).stream()
                        .filter(line -> !line.matches(".* 0(\\.0)?"))
                        .toList());
    }

    private List<String> upSamples(String node) throws Exception {
        return samples("fabric_node_up").stream()
                .filter(line -> line.contains("node=" + node + "}"))
                .toList();
    }

    private void markOnline(NodeId node) {
        manager.context
                .presence()
                .recordHeartbeat(
                        node,
                        Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                                .build());
    }

    private void report(JoinedNode node, String fields) throws Exception {
        ObjectNode body = Json.mapper()
                .valueToTree(Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                        .build());
        body.setAll((ObjectNode) Json.mapper().readTree("{" + fields.replace('\'', '"') + "}"));
        assertStatus(200, manager.clientFor(node).send("POST", "/v1/heartbeat", body));
    }

    private JoinedNode joinEphemeral(String name) throws Exception {
        TestResponse token = admin.send("POST", "/v1/tokens", Map.of("role", "peer", "ephemeral", true));
        return manager.join(name, NodeRole.PEER, token.json().path("token").asString());
    }

    private void approveRoutes(NodeId node, boolean standby, String... subnets) {
        List<Prefix> routes = Stream.of(subnets).map(Prefix::parse).toList();
        manager.submit(new AdvertiseRoutes(node, routes));
        manager.submit(new ApproveRoutes(node, routes, standby));
    }

    private void startRotation(NodeId node, int elapsedSeconds) {
        manager.submit(new RotateNodeKey(node));
        manager.submit(new PublishKey(node, InterfaceSlot.SPARE, TestManager.newKey()));
        manager.clock.advance(Duration.ofSeconds(elapsedSeconds));
    }

    @Test
    void countsDeparturesByReason() throws Exception {
        assertStatus(204, manager.clientFor(manager.join("web-1")).send("DELETE", "/v1/nodes/web-1"));
        assertNonZero("fabric_node_departures_total", "{reason=left,role=peer} 1.0");
        assertStatus(
                204, admin.send("DELETE", "/v1/nodes/" + manager.join("web-2").id()));
        assertStatus(
                204, admin.send("DELETE", "/v1/nodes/" + joinEphemeral("job-1").id()));
        manager.submit(new RemoveNode(joinEphemeral("job-2").id(), "offline"));

        assertNonZero("fabric_node_joins_total", "{role=peer} 4.0");
        assertNonZero(
                "fabric_node_departures_total",
                "{reason=expired,role=peer} 1.0",
                "{reason=left,role=peer} 1.0",
                "{reason=removed,role=peer} 2.0");
    }

    @Test
    void timesRotationsByOutcome() throws Exception {
        NodeId node = manager.join("web-1").id();
        markOnline(node);
        startRotation(node, 7);
        manager.submit(new AdvanceRotation(node, KeyRotationPhase.MOVE_OUT, false));
        manager.submit(new PublishKey(node, InterfaceSlot.MAIN, TestManager.newKey()));
        assertNonZero("fabric_key_rotation_seconds_count");
        assertNonZero("fabric_node_condition", "{condition=key_rotating,node=web-1} 1.0");
        manager.submit(new AdvanceRotation(node, KeyRotationPhase.MOVE_BACK, false));

        startRotation(node, 20);
        manager.submit(new AdvanceRotation(node, KeyRotationPhase.MOVE_OUT, true));
        manager.submit(new AdvanceRotation(node, KeyRotationPhase.MOVE_BACK, false));
        startRotation(node, 3);
        manager.submit(new QuarantineNode(node, "test", null));

        assertNonZero("fabric_key_rotation_seconds_count", "{outcome=aborted} 2", "{outcome=completed} 1");
        assertNonZero("fabric_key_rotation_seconds_sum", "{outcome=aborted} 23.0", "{outcome=completed} 7.0");
    }

    @Test
    void seriesFollowNodeFromJoinToRemoval() throws Exception {
        NodeId node = manager.join("web-1").id();
        assertEquals(List.of(), upSamples("web-1"), "the node is not known to be up or down yet");
        manager.expireLeases();
        assertEquals(List.of("{functions=peer,node=web-1} 0.0"), upSamples("web-1"));

        markOnline(node);
        approveRoutes(node, false, "172.16.0.0/24", "0.0.0.0/0");
        manager.submit(new RenameNode(node, new NodeName("r1")));
        assertEquals(List.of(), upSamples("web-1"));
        assertEquals(List.of("{functions=subnet-router,exit-node,node=r1} 1.0"), upSamples("r1"));

        manager.submit(new RemoveNode(node, "test"));
        assertEquals(List.of(), upSamples("r1"));
    }

    @Test
    void reportsGatewayButNotItsDevices() throws Exception {
        markOnline(manager.context.self());
        assertStatus(
                201, admin.send("POST", "/v1/devices", Map.of("name", "phone", "publicKey", TestManager.newKey())));
        assertNonZero("fabric_node_joins_total", "{role=device} 1.0");
        manager.expireLeases();

        NodeName name =
                manager.view().node(manager.context.self()).orElseThrow().name();
        assertEquals(List.of("{functions=manager,hub,gateway,node=" + name + "} 0.0"), samples("fabric_node_up"));
    }

    @Test
    void reportsEphemeralPeerOnlyWhileItHasACondition() throws Exception {
        JoinedNode node = joinEphemeral("job-1");
        markOnline(node.id());
        assertEquals(List.of(), upSamples("job-1"));
        manager.clock.advance(Lease.INITIAL.renewEvery());
        report(node, "'failure':'no such device'");
        assertNonZero("fabric_node_condition", "{condition=tunnel_down,node=job-1} 1.0");
        manager.expireLeases();
        assertEquals(List.of(), upSamples("job-1"));
    }

    @Test
    void reportedConditionsExpire() throws Exception {
        JoinedNode node = manager.join("r1");
        approveRoutes(node.id(), false, "172.16.0.0/24");
        approveRoutes(manager.join("r2").id(), true, "172.16.0.0/24");
        report(node, "'rejectedNetmaps':1,'forwarding':{'unreachableSubnets':['172.16.0.0/24'],'devices':[]}");
        assertNonZero(
                "fabric_node_condition",
                "{condition=netmap_rejected,node=r1} 1.0",
                "{condition=subnet_unreachable,node=r1} 1.0");

        manager.clock.advance(OutdatedNetmapDetector.REJECTION_WINDOW);
        report(node, "'rejectedNetmaps':1");
        assertNonZero("fabric_node_condition");
    }

    @Test
    void reportsDriftOnlyWhileNodeIsRunning() throws Exception {
        JoinedNode node = manager.join("web-1");
        String outdated = "'digest':" + Json.mapper().writeValueAsString(Bytes.sha256(new byte[0]));
        for (int i = 0; i < 3; i++) {
            manager.clock.advance(
                    Lease.forCluster(manager.view().nodes().size()).overdueAfter());
            report(node, outdated);
        }
        assertNonZero("fabric_node_condition", "{condition=netmap_drift,node=web-1} 1.0");
        manager.expireLeases();
        assertNonZero("fabric_node_condition");
    }

    @Test
    void limitKeepsOfflineNode() throws Exception {
        int peers = NodeHealthCollector.MAX_NODES + 2;
        TokenId token = manager.issueToken(NodeRole.PEER, peers).token().id();
        List<NodeId> ids =
                LongStream.rangeClosed(1, peers).mapToObj(NodeId::of).sorted().toList();
        for (NodeId id : ids) {
            Command join = new JoinNode(
                    token,
                    id,
                    NodeRole.PEER,
                    new NodeName("web-" + ids.indexOf(id)),
                    TestManager.newKeys(),
                    TestManager.endpoints(),
                    null);
            manager.context
                    .fabric()
                    .submit(new Actor(Actor.Kind.TOKEN, token.text(), ""), TestCluster.newRequestId(), join)
                    .toCompletableFuture()
                    .join()
                    .orThrow();
        }
        ids.forEach(this::markOnline);
        manager.expireLeases();
        ids.subList(0, peers - 1).forEach(this::markOnline);
        markOnline(manager.context.self());

        List<String> samples = samples("fabric_node_up");
        NodeName last = manager.view().node(ids.get(peers - 1)).orElseThrow().name();
        assertEquals(NodeHealthCollector.MAX_NODES, samples.size());
        assertTrue(samples.contains("{functions=peer,node=" + last + "} 0.0"));
        assertNonZero("fabric_nodes_omitted", "3.0");
    }
}
