package io.wgfabric.manager.internal.nodes;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.Revision;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests that three real managers agree on whether a node is online. */
@Timeout(180)
@Tag("slow")
class NodePresenceTest extends ClusterTestBase {
    private static final List<String> MANAGERS = List.of("m1", "m2", "m3");

    private TestPeer peer;

    private List<ManagerServer> servers;

    @BeforeEach
    void start() throws IOException {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        ManagerServer third = cluster.joinManager("m3", first);
        servers = List.of(first, second, third);
        peer = cluster.joinPeer("peer", first);
        await().until(() -> view(third).node(peer.id()).isPresent()
                && view(second).node(peer.id()).isPresent());
    }

    /** Returns the peer's status as reported by one manager. */
    private JsonNode peerRow(String manager, ManagerServer server) throws IOException {
        LocalNodeStore store = new LocalNodeStore(DataDirectory.nodeDirectory(cluster.dataDirectory(manager)));
        ControlPlaneClient client = NodeClientFactory.of(store, List.of(api(server)));
        return client.call("GET", "/v1/nodes/" + peer.id(), null, JsonNode.class);
    }

    private boolean allManagersReport(String status) throws IOException {
        for (int i = 0; i < MANAGERS.size(); i++) {
            JsonNode row = peerRow(MANAGERS.get(i), servers.get(i));
            if (!row.path("status").asString().equals(status)) {
                return false;
            }
        }
        return true;
    }

    private void sendHeartbeat(ManagerServer server) throws IOException {
        ControlPlaneClient client =
                NodeClientFactory.of(new LocalNodeStore(root.resolve("peer")), List.of(api(server)));
        Heartbeat heartbeat =
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test").build();
        client.call("POST", "/v1/heartbeat", heartbeat, Void.class);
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
                    "manager m2",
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
        String restartedSince = peerRow("m3", restarted).path("statusSince").asString();
        Duration difference = Duration.between(Instant.parse(onlineSince), Instant.parse(restartedSince));
        assertTrue(difference.abs().toMillis() < 5_000, "the managers' online-since times differ by " + difference);
    }
}
