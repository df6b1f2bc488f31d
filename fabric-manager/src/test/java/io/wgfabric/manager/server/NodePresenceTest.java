package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.manager.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that three real managers agree on whether a node is online. */
@Timeout(180)
@Tag("integration")
class NodePresenceTest {
    private static final List<String> MANAGERS = List.of("m1", "m2", "m3");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @SuppressWarnings("NullAway.Init")
    private TestCluster cluster;

    @SuppressWarnings("NullAway.Init")
    private TestPeer peer;

    @SuppressWarnings("NullAway.Init")
    private List<ManagerServer> servers;

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(root);
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1));
        ManagerServer third = cluster.join("m3", TestCluster.issueToken(first, Role.MGMT, 1));
        servers = List.of(first, second, third);
        peer = TestPeer.join(root.resolve("peer"), TestCluster.issueToken(first, Role.PEER, 1));
        await().until(() -> third.fabric().view().node(peer.id()).isPresent()
                && second.fabric().view().node(peer.id()).isPresent());
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static List<String> api(ManagerServer server) {
        ManagerEndpoints services = Objects.requireNonNull(server.self().services());
        return List.of(services.api());
    }

    /** Returns the peer's status as reported by one manager. */
    private JsonNode peerRow(String manager, ManagerServer server) throws IOException {
        ControlClient client = NodeClientFactory.of(
                new NodeStore(DataDirectory.nodeDirectory(cluster.dataDirectory(manager))), api(server));
        return client.call("GET", "/v1/nodes/" + peer.id(), null, JsonNode.class);
    }

    private boolean allManagersReport(String status) throws IOException {
        for (int i = 0; i < MANAGERS.size(); i++) {
            if (!peerRow(MANAGERS.get(i), servers.get(i))
                    .path("status")
                    .asString()
                    .equals(status)) {
                return false;
            }
        }
        return true;
    }

    private void sendHeartbeat(ManagerServer server) throws IOException {
        NodeClientFactory.of(new NodeStore(root.resolve("peer")), api(server))
                .call(
                        "POST",
                        "/v1/heartbeat",
                        new Heartbeat(1, Revision.ZERO, Revision.ZERO, "1", "test", 0),
                        Void.class);
    }

    @Test
    void allManagersReportSilentNodeOffline() throws IOException {
        await().atMost(Duration.ofSeconds(30)).until(() -> {
            sendHeartbeat(servers.get(1));
            return allManagersReport("online");
        });
        sendHeartbeat(servers.get(1));
        for (int i = 0; i < MANAGERS.size(); i++) {
            assertEquals(
                    "manager " + servers.get(1).self().id(),
                    peerRow(MANAGERS.get(i), servers.get(i)).path("by").asString());
        }

        await().atMost(Duration.ofSeconds(30)).until(() -> allManagersReport("offline"));

        assertTrue(peerRow("m3", servers.get(2)).path("cause").asString().startsWith("no heartbeat for "));
    }

    @Test
    void restartedManagerLearnsPresenceWithoutFalseOffline() throws IOException {
        await().atMost(Duration.ofSeconds(30)).until(() -> {
            sendHeartbeat(servers.get(0));
            return allManagersReport("online");
        });
        String onlineSince = peerRow("m1", servers.get(0)).path("statusSince").asString();
        servers.get(2).close();
        ManagerServer restarted = cluster.run("m3");

        assertNotEquals("offline", peerRow("m3", restarted).path("status").asString());
        await().atMost(Duration.ofSeconds(30)).until(() -> {
            sendHeartbeat(servers.get(0));
            return peerRow("m3", restarted).path("status").asString().equals("online");
        });
        long differenceMillis = Duration.between(
                        java.time.Instant.parse(onlineSince),
                        java.time.Instant.parse(
                                peerRow("m3", restarted).path("statusSince").asString()))
                .abs()
                .toMillis();
        assertTrue(
                differenceMillis < 5_000,
                () -> "the managers' online-since times differ by " + differenceMillis + " ms");
    }
}
