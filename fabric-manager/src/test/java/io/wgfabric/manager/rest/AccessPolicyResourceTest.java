package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.wire.Heartbeat;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessPolicyResourceTest extends ManagerTestBase {
    @Test
    void reportsNodeThatDoesNotEnforcePolicy() throws Exception {
        TestManager.JoinedNode node = manager.join("web-1");
        String error = "nft is not installed";
        Heartbeat heartbeat = new Heartbeat(
                1, Revision.ZERO, Revision.ZERO, "1", "test", 0, null, null, null, null, null, null, error, null);
        manager.context.presence().recordHeartbeat(node.id(), "192.0.2.1", heartbeat);
        TestRestClient admin = manager.operatorClient();
        assertEquals("[]", unfiltered(admin), "no node should be reported while no policy is set");
        manager.submit(new Command.SetPolicy(new AccessPolicy(
                null,
                List.of(new AccessRule(List.of(PolicySelector.ANY), List.of(PolicySelector.INTERNET), null)),
                null)));
        assertTrue(unfiltered(admin).contains("nft is not installed"), unfiltered(admin));
        assertTrue(manager.operatorClient().send("GET", "/metrics").body().contains("fabric_nodes_unfiltered 1.0"));
        String explanation = admin.send("GET", "/v1/policy/explain?from=web-1&to=web-1&port=tcp/22")
                .body();
        assertTrue(explanation.contains("does not enforce the policy: nft is not installed"), explanation);
    }

    private static String unfiltered(TestRestClient admin) throws Exception {
        return admin.send("GET", "/v1/policy").json().path("unfiltered").toString();
    }
}
