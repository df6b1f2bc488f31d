package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

class AgentFeatureLevelTest extends ManagerTestBase {
    private static final int TOO_OLD = FeatureLevels.OLDEST_SUPPORTED - 1;

    private TestResponse joinAndReport(int level) throws Exception {
        Heartbeat heartbeat = Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                .maxFeatureLevel(level)
                .build();
        return manager.clientFor(manager.join("web")).send("POST", "/v1/heartbeat", heartbeat);
    }

    private TestResponse join(String token, int level) throws Exception {
        ObjectNode request = Json.mapper()
                .valueToTree(TestManager.joinRequest(token, NodeRole.PEER, "web", KeyPairs.generateP256()));
        return manager.anonymousClient().send("POST", "/v1/join", request.put("maxFeatureLevel", level));
    }

    @Test
    void showsLevelOfAgentThatIsAheadOfManager() throws Exception {
        assertStatus(200, joinAndReport(FeatureLevels.LATEST + 1));

        assertEquals(
                FeatureLevels.LATEST + 1,
                get("/v1/nodes/web").path("maxFeatureLevel").asInt());
    }

    @Test
    void tellsAgentAndOperatorThatLevelIsUnsupported() throws Exception {
        assertEquals("agent-too-old", joinAndReport(TOO_OLD).slug());

        JsonNode node = get("/v1/nodes/web");
        assertEquals("offline", node.path("status").asString());
        assertTrue(node.path("cause").asString().endsWith("install a newer version"), node.toString());
    }

    @Test
    void rejectsJoinWithoutUsingToken() throws Exception {
        String token = manager.issueToken(NodeRole.PEER, 1).text();

        assertEquals("agent-too-old", join(token, TOO_OLD).slug());
        assertStatus(200, join(token, FeatureLevels.OLDEST_SUPPORTED));
    }
}
