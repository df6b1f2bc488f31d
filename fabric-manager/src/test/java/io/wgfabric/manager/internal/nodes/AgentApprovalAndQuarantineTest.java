package io.wgfabric.manager.internal.nodes;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.manager.internal.server.CapturedLog;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.CountingBackend;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests how a real agent behaves while it is pending approval or quarantined by a real manager. */
@Timeout(180)
@Tag("slow")
class AgentApprovalAndQuarantineTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private ControlPlaneClient operator;

    @BeforeEach
    void start() throws Exception {
        cluster.init("m1");
        operator = cluster.operatorClient("m1");
    }

    private LocalNodeStore store(String name) {
        return new LocalNodeStore(root.resolve(name));
    }

    private JoinResponse join(String name, Map<String, Object> tokenRequest) throws Exception {
        String token = operator.call("POST", "/v1/tokens", tokenRequest, JsonNode.class)
                .path("token")
                .asString();
        return TestCluster.joinAsPeer(store(name), name, token);
    }

    private String status(String name) {
        return operator.call("GET", "/v1/nodes/" + name, null, JsonNode.class)
                .path("status")
                .asString();
    }

    @Test
    void pendingAgentReceivesNetmapAfterApproval() throws Exception {
        JoinResponse response = join("web-1", Map.of("role", "peer", "needsApproval", true));
        assertNull(response.netmap());
        CountingBackend backend = new CountingBackend();
        try (Agent agent = Agent.start(store("web-1"), List.of(), backend)) {
            await("the pending agent sends a heartbeat")
                    .atMost(TIMEOUT)
                    .until(() -> operator.call("GET", "/v1/nodes/web-1", null, JsonNode.class)
                            .path("lastSeen")
                            .isString());
            assertEquals("pending", status("web-1"));
            assertEquals(0, backend.changes.get());
            assertTrue(store("web-1").netmapFile().read().isEmpty());

            operator.call("POST", "/v1/nodes/web-1/approve", null, Void.class);

            await().atMost(TIMEOUT).until(() -> backend.changes.get() > 0);
            await().atMost(TIMEOUT).until(() -> status("web-1").equals("online"));
            assertTrue(store("web-1").netmapFile().read().isPresent());
            assertEquals("web-1", agent.identity().name().text());
        }
    }

    @Test
    void quarantinedAgentTearsDownInterfacesUntilReleased() throws Exception {
        join("web-1", Map.of("role", "peer"));
        CountingBackend backend = new CountingBackend();
        try (Agent agent = Agent.start(store("web-1"), List.of(), backend)) {
            await().atMost(TIMEOUT).until(() -> status("web-1").equals("online"));
            operator.call("POST", "/v1/nodes/web-1/quarantine", Map.of("reason", "suspicious traffic"), Void.class);
            await().atMost(TIMEOUT).until(() -> backend.tearDowns.get() > 0);
            int changesBefore = backend.changes.get();

            operator.call("POST", "/v1/nodes/web-1/release", null, Void.class);

            await().atMost(TIMEOUT).until(() -> backend.changes.get() > changesBefore);
            await().atMost(TIMEOUT).until(() -> status("web-1").equals("online"));
            assertFalse(agent.identity().managers().isEmpty());
        }
    }

    /** Tests that a compromised manager cannot make an agent expose its local networks. */
    @Test
    void agentIgnoresRoutesNotAdvertisedLocally() throws Exception {
        join("web-1", Map.of("role", "peer"));
        try (CapturedLog log = CapturedLog.start();
                Agent agent = Agent.start(store("web-1"), List.of(), new CountingBackend())) {
            Map<String, Object> routes = Map.of("routes", List.of("192.0.2.0/24"));
            // Send the request as the node, as a compromised manager could. The node's administrator has advertised no
            // routes.
            String nodePath = "/v1/nodes/" + agent.identity().node();
            NodeClientFactory.of(store("web-1")).call("PUT", nodePath + "/advertised-routes", routes, Void.class);
            operator.call("PUT", nodePath + "/routes", routes, Void.class);

            await().atMost(TIMEOUT)
                    .until(() -> new String(log.text(), StandardCharsets.UTF_8)
                            .contains("Not forwarding to unadvertised subnets [192.0.2.0/24]"));
            assertFalse(
                    Files.exists(root.resolve("web-1").resolve("forwarding.json")), "forwarding should not be enabled");
        }
    }
}
