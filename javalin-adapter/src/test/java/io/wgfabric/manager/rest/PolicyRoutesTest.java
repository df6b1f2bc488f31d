package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Command;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Selector;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.wire.Heartbeat;
import java.util.List;
import org.junit.jupiter.api.Test;

class PolicyRoutesTest {
    @Test
    void aNodeThatDoesNotKeepToThePolicyIsNamed() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("web-1");
            manager.core
                    .presence()
                    .recordHeartbeat(
                            node.id(),
                            "192.0.2.1",
                            new Heartbeat(
                                    1,
                                    Revision.ZERO,
                                    Revision.ZERO,
                                    "1",
                                    "test",
                                    0,
                                    null,
                                    null,
                                    null,
                                    null,
                                    null,
                                    null,
                                    "nft is missing",
                                    null));
            Client admin = manager.operator();
            assertEquals("[]", unfiltered(admin), "there is no policy");
            manager.submit(new Command.SetPolicy(new AccessPolicy(
                    null, List.of(new AccessRule(List.of(Selector.ANY), List.of(Selector.INTERNET), null)), null)));
            assertTrue(unfiltered(admin).contains("nft is missing"), unfiltered(admin));
            assertTrue(MetricsTest.scrape(manager).contains("fabric_nodes_open 1.0"));
            Reply explained = admin.ask("GET", "/v1/policy/explain?from=web-1&to=web-1&port=tcp/22");
            assertTrue(explained.body().contains("lets in everything: nft is missing"), explained.body());
        }
    }

    private static String unfiltered(Client admin) throws Exception {
        return Json.mapper()
                .readTree(admin.ask("GET", "/v1/policy").body())
                .path("unfiltered")
                .toString();
    }
}
