package io.wgfabric.manager.internal.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests that a real agent and a real manager both follow a timing other than the default. */
@Timeout(180)
@Tag("slow")
class AgentTimingTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration FAST = Duration.ofMillis(500);
    private static final Duration DEADLINE = Duration.ofSeconds(5);
    private static final Timing TIMING = new Timing(
            FAST,
            FAST,
            FAST,
            FAST.multipliedBy(2),
            FAST,
            FAST,
            FAST,
            DEADLINE,
            DEADLINE,
            DEADLINE.plusSeconds(2),
            TIMEOUT,
            TIMEOUT);

    /** More than an agent with the default timing sends within the timeout. */
    private static final int HEARTBEATS = 20;

    private static double heartbeats(ControlPlaneClient operator) {
        return operator.call("GET", "/metrics", null, String.class)
                .lines()
                .filter(line -> line.startsWith("fabric_http_requests_seconds_count") && line.contains("/v1/heartbeat"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    @Test
    void agentFollowsIntervalsAndManagerAppliesDeadline() throws Exception {
        ManagerServer manager = cluster.init("m1", TestCluster.environment().withTiming(TIMING));
        ControlPlaneClient operator = cluster.operatorClient("m1");
        var store = new LocalNodeStore(root.resolve("web"));
        TestCluster.joinAsPeer(store, "web", TestCluster.issueToken(manager, NodeRole.PEER, 1));

        try (Agent agent = Agent.start(store, List.of(), new CountingBackend())) {
            await().atMost(TIMEOUT)
                    .pollInterval(FAST)
                    .until(() -> agent.isConnectedToManager() && heartbeats(operator) >= HEARTBEATS);
        }

        JsonNode node = await().atMost(TIMEOUT)
                .until(
                        () -> operator.call("GET", "/v1/nodes/web", null, JsonNode.class),
                        info -> info.path("status").asString().equals("offline"));
        assertEquals(
                Instant.parse(node.path("lastSeen").asString()).plus(TIMING.offlineAfter()),
                Instant.parse(node.path("statusSince").asString()));
    }
}
