package io.wgfabric.manager.internal.mesh;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class NodeConnectivityResourceTest extends ManagerTestBase {
    private TestManager.JoinedNode left;

    private TestManager.JoinedNode right;

    @BeforeEach
    void start() throws Exception {
        left = manager.join("left");
        right = manager.join("right");
        sendHeartbeat(right, List.of());
    }

    private void sendHeartbeat(TestManager.JoinedNode node, List<TunnelStatus> pairs) throws Exception {
        Heartbeat heartbeat = Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                .tunnels(pairs)
                .build();
        assertStatus(200, manager.clientFor(node).send("POST", "/v1/heartbeat", heartbeat));
    }

    private List<String> reportedPairs(NodeId node) throws Exception {
        List<String> pairs = new ArrayList<>();
        for (JsonNode item : get("/v1/mesh/tunnels").path("items")) {
            if (item.path("node").asString().equals(node.text())) {
                item.path("tunnels").forEach(pair -> pairs.add(pair.asString()));
            }
        }
        return pairs;
    }

    @Test
    void reportsHandshakeAgeOrRelayForEachPair() throws Exception {
        TestManager.JoinedNode third = manager.join("third");
        sendHeartbeat(third, List.of());
        manager.clock.freeze();
        sendHeartbeat(
                left,
                List.of(
                        TunnelStatus.direct(right.id(), 12L),
                        TunnelStatus.relayed(third.id(), right.id(), RelayTransport.TLS)));
        manager.clock.advance(Duration.ofSeconds(3));

        JsonNode items = get("/v1/nodes/left/tunnels").path("items");

        assertEquals(2, items.size());
        for (JsonNode pair : items) {
            boolean direct = pair.path("name").asString().equals("right");
            assertEquals((direct ? right : third).id().text(), pair.path("node").asString());
            assertEquals(direct ? "direct" : "relayed", pair.path("path").asString());
            assertEquals(direct ? 15 : 0, pair.path("handshakeSeconds").asInt(0));
            assertEquals(direct ? "" : "right", pair.path("via").asString(""));
            assertEquals(direct ? "" : "tls", pair.path("transport").asString(""));
        }
        assertEquals(2, reportedPairs(left.id()).size());
        assertEquals(true, reportedPairs(left.id()).contains(right.id() + " 15"));
        assertEquals(List.of(), reportedPairs(right.id()), "the other node has reported no pairs");
    }

    @Test
    void omitsPairsWithInactiveNodes() throws Exception {
        sendHeartbeat(left, List.of(TunnelStatus.direct(right.id(), 1L)));
        assertEquals(1, get("/v1/nodes/left/tunnels").path("items").size());

        TestResponse quarantined =
                manager.operatorClient().send("POST", "/v1/nodes/right/quarantine", Map.of("reason", "test"));

        assertStatus(200, quarantined);
        assertEquals(0, get("/v1/nodes/left/tunnels").path("items").size());
        assertEquals(List.of(), reportedPairs(left.id()));
    }

    @Test
    void limitsPageSize() throws Exception {
        JsonNode first = get("/v1/mesh/tunnels?limit=1");
        assertEquals(1, first.path("items").size());
        JsonNode second =
                get("/v1/mesh/tunnels?limit=1&after=" + first.path("next").asString());
        assertFalse(first.path("items").equals(second.path("items")));
        assertProblem(
                "invalid",
                manager.operatorClient()
                        .send("GET", "/v1/mesh/tunnels?limit=" + (NodeConnectivityResource.MAX_NODES + 1)));
        assertStatus(404, manager.operatorClient().send("GET", "/v1/nodes/nobody/tunnels"));
    }

    @Test
    void rejectsHeartbeatWithMalformedPairs() throws Exception {
        for (String pairs :
                List.of("[\"" + "x".repeat(40) + "\"]", "[1]", "[null]", "[" + ",".repeat(40) + "]", "{}", "\"x\"")) {
            TestResponse rejected = manager.clientFor(left)
                    .send(
                            "POST",
                            "/v1/heartbeat",
                            "{\"epoch\":1,\"applied\":0,\"converged\":0,\"version\":\"1\",\"backend\":\"test\","
                                    + "\"maxFeatureLevel\":1,\"caGeneration\":1,\"rejectedNetmaps\":0,\"peers\":0,\"tunnels\":"
                                    + pairs + "}");
            assertEquals("invalid", rejected.slug(), pairs);
        }
    }

    @Test
    void deadNodeIsUnreachableInBothDirections() throws Exception {
        TestManager.JoinedNode hub = manager.join("hub");
        manager.clock.freeze();
        sendHeartbeat(hub, List.of());
        sendHeartbeat(left, List.of());
        sendHeartbeat(right, List.of(TunnelStatus.viaHub(left.id(), hub.id())));
        assertEquals("hub", get("/v1/nodes/right/tunnels").at("/items/0/path").asString());

        manager.expireLeases();
        sendHeartbeat(left, List.of(TunnelStatus.viaHub(right.id(), hub.id())));

        assertEquals(List.of(right.id() + " -"), reportedPairs(left.id()));
        assertEquals(List.of(left.id() + " -"), reportedPairs(right.id()));
    }

    @Test
    void nodeCanMarkOnlyItselfUnhealthy() throws Exception {
        manager.clock.freeze();
        String body = """
                {"epoch":1,"applied":0,"converged":0,"version":"1","backend":"test","peers":0,
                 "maxFeatureLevel":1,"caGeneration":1,"rejectedNetmaps":0,
                 "tunnels":["%s -"],"failure":"no such device"}""".formatted(right.id());
        assertStatus(200, manager.clientFor(left).send("POST", "/v1/heartbeat", body));

        assertEquals("offline", get("/v1/nodes/left").path("status").asString());
        assertEquals(
                "cannot pass traffic: no such device",
                get("/v1/nodes/left").path("cause").asString());
        assertEquals("online", get("/v1/nodes/right").path("status").asString());
        assertTrue(manager.operatorClient().send("GET", "/metrics").body().contains("fabric_nodes_tunnel_down 1.0"));
        assertProblem("invalid", manager.clientFor(left).send("POST", "/v1/heartbeat", body.replace("such", "\\n")));
    }

    @Test
    void managerWithoutTunnelIsNotListedAsHub() throws Exception {
        assertEquals(1, get("/v1/mesh").path("hubs").size());
        manager.context
                .presence()
                .recordHeartbeat(
                        manager.context.self(),
                        Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", Heartbeat.NO_TUNNEL)
                                .build());
        assertEquals(0, get("/v1/mesh").path("hubs").size());
    }
}
