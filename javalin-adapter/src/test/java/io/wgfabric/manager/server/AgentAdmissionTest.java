package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.Agent;
import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.wireguard.ActualInterface;
import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.NetworkChange;
import io.wgfabric.agent.wireguard.WireGuardBackend;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Role;
import io.wgfabric.core.wire.JoinResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests with real agents and a real manager what an agent does that is admitted late, or shut out for a while. */
@Timeout(180)
class AgentAdmissionTest {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @SuppressWarnings("NullAway.Init")
    private TestCluster cluster;

    @SuppressWarnings("NullAway.Init")
    private ControlClient operator;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(root);
        cluster.init("m1");
        operator = Access.folder(cluster.data("m1"));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** Counts what an agent asks of its interfaces. Real ones need rights that tests do not have. */
    private static final class Asked implements WireGuardBackend {
        private final AtomicInteger changes = new AtomicInteger();
        private final AtomicInteger tornDown = new AtomicInteger();

        @Override
        public ActualNetwork read() {
            return new ActualNetwork(ActualInterface.absent(), ActualInterface.absent());
        }

        @Override
        public void apply(List<NetworkChange> asked) {
            changes.addAndGet(asked.size());
        }

        @Override
        public void tearDown() {
            tornDown.incrementAndGet();
        }

        @Override
        public String description() {
            return "none";
        }
    }

    private NodeStore store(String name) {
        return new NodeStore(root.resolve(name));
    }

    private JoinResponse join(String name, Map<String, Object> token) throws Exception {
        String text = operator.call("POST", "/v1/tokens", token, JsonNode.class)
                .path("token")
                .asString();
        return JoinClient.join(
                store(name),
                new JoinClient.JoinOptions(
                        text,
                        Role.PEER,
                        new NodeName(name),
                        null,
                        TestCluster.freePort(),
                        TestCluster.freePort(),
                        "127.0.0.1",
                        null));
    }

    private String status(String name) {
        return operator.call("GET", "/v1/nodes/" + name, null, JsonNode.class)
                .path("status")
                .asString();
    }

    @Test
    void pendingAgentWaitsAndGetsItsConfigurationOnceItIsApproved() throws Exception {
        JoinResponse answer = join("web-1", Map.of("role", "peer", "needsApproval", true));
        assertNull(answer.netmap());
        Asked tunnel = new Asked();
        try (Agent agent = Agent.start(store("web-1"), List.of(), tunnel)) {
            await("the agent says that it is there")
                    .atMost(PATIENCE)
                    .until(() -> operator.call("GET", "/v1/nodes/web-1", null, JsonNode.class)
                            .path("lastSeen")
                            .isString());
            assertEquals("pending", status("web-1"));
            assertEquals(0, tunnel.changes.get());
            assertTrue(store("web-1").netmap().isEmpty());

            operator.call("POST", "/v1/nodes/web-1/approve", null, Void.class);

            await().atMost(PATIENCE).until(() -> tunnel.changes.get() > 0);
            await().atMost(PATIENCE).until(() -> status("web-1").equals("online"));
            assertTrue(store("web-1").netmap().isPresent());
            assertEquals("web-1", agent.identity().name().text());
        }
    }

    @Test
    void quarantinedAgentTakesItsInterfacesDownAndComesBackOnceItIsReleased() throws Exception {
        join("web-1", Map.of("role", "peer"));
        Asked tunnel = new Asked();
        try (Agent agent = Agent.start(store("web-1"), List.of(), tunnel)) {
            await().atMost(PATIENCE).until(() -> status("web-1").equals("online"));
            operator.call("POST", "/v1/nodes/web-1/quarantine", Map.of("reason", "odd traffic"), Void.class);
            await().atMost(PATIENCE).until(() -> tunnel.tornDown.get() > 0);
            int before = tunnel.changes.get();

            operator.call("POST", "/v1/nodes/web-1/release", null, Void.class);

            await().atMost(PATIENCE).until(() -> tunnel.changes.get() > before);
            await().atMost(PATIENCE).until(() -> status("web-1").equals("online"));
            assertFalse(agent.identity().managers().isEmpty());
        }
    }

    /** Somebody who took over a manager must not open the networks of its nodes' hosts. */
    @Test
    void agentDoesNotForwardWhatItsOwnAdministratorHasNotOffered_whateverManagersSay() throws Exception {
        join("web-1", Map.of("role", "peer"));
        try (CapturedLog log = CapturedLog.start();
                Agent agent = Agent.start(store("web-1"), List.of(), new Asked())) {
            Map<String, Object> network = Map.of("networks", List.of("192.0.2.0/24"));
            // The request is in the node's name, as a manager that was taken over could send it: the node's
            // administrator has offered nothing.
            String node = "/v1/nodes/" + agent.identity().node();
            NodeClientFactory.of(store("web-1")).call("PUT", node + "/offered-routes", network, Void.class);
            operator.call("PUT", node + "/routes", network, Void.class);

            await().atMost(PATIENCE)
                    .until(() -> new String(log.text(), StandardCharsets.UTF_8)
                            .contains("the managers have this machine forward to [192.0.2.0/24], and it offers []"));
            assertFalse(Files.exists(root.resolve("web-1").resolve("forwarding.json")), "it has switched something on");
        }
    }
}
