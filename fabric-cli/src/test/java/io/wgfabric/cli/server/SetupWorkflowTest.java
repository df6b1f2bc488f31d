package io.wgfabric.cli.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Tests the product's main job on real managers, without tunnels: three managers replicate with jgroups-raft, peers join
 * with tokens and receive addresses in a signed netmap, and all of that continues without the leader.
 */
@Timeout(120)
class SetupWorkflowTest extends ClusterTestBase {
    @Test
    void peersJoinThreeManagersBeforeAndAfterAFailover() throws IOException {
        ManagerServer first = cluster.init("m1");
        String managerToken = TestCluster.issueToken(first, NodeRole.MGMT, 2);
        ManagerServer second = cluster.join("m2", managerToken);
        ManagerServer third = cluster.join("m3", managerToken);
        await().until(() -> third.fabric().log().status().voters().size() == 3);
        JsonNode status = cluster.operatorClient("m3").call("GET", "/v1/status", null, JsonNode.class);
        assertTrue(status.path("engine").asString().matches("jgroups-raft \\d.+"), status.toString());
        assertEquals("m3", status.at("/manager/name").asString());
        assertEquals("m1", status.at("/leader/name").asString());

        TestPeer early = joinPeer("early", "m1");
        first.close();
        TestPeer late = joinPeer("late", "m2");

        // The peer that joined before the failover verifies a netmap from one of the remaining managers.
        Netmap netmap =
                await().until(early::syncNetmap, latest -> latest.members().size() == 5);
        assertTrue(netmap.member(late.id()).isPresent());
        assertEquals(
                10,
                netmap.members().stream()
                        .flatMap(member -> member.addresses().stream())
                        .distinct()
                        .count(),
                "each node needs an IPv4 and an IPv6 address of its own");
        String forged = early.awaitNetmap().replaceFirst("\\.[^.]+$", "." + "A".repeat(86));
        assertThrows(CryptoException.class, () -> early.restarted().acceptNetmap(forged));

        ManagerServer restarted = cluster.run("m1");
        assertEquals(first.self().id(), restarted.self().id());
        await().until(() -> Stream.of(second, third)
                .allMatch(other -> view(other).digest().equals(view(restarted).digest())));
        assertEquals(5, view(restarted).nodes().size());
    }

    private TestPeer joinPeer(String name, String manager) throws IOException {
        JsonNode token = TestPeer.withRetry(
                cluster.operatorClient(manager), "POST", "/v1/tokens", Map.of("role", "peer"), JsonNode.class);
        return TestPeer.join(cluster.dataDirectory(name), token.path("token").asString());
    }
}
