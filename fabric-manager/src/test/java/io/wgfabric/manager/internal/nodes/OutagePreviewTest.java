package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests {@code GET /v1/outages} for peers. {@code restore-drill.md} covers managers. */
class OutagePreviewTest extends ManagerTestBase {
    @Test
    void reportsASubnetOnlyIfAllItsRoutersAreRemoved() throws Exception {
        NodeId first = joinRouter("gw-1");
        NodeId second = joinRouter("gw-2");

        assertEquals(List.of(), problems(""));
        assertEquals(List.of(), problems("?without=" + first));
        assertEquals(
                List.of("no node routes 10.7.0.0/24 in place of gw-1", "no node routes 10.7.0.0/24 in place of gw-2"),
                problems("?without=" + first + "," + second));
    }

    @Test
    void rejectsMalformedAndOverlongLists() throws Exception {
        for (String nodes : List.of(
                "web", String.join(",", Collections.nCopies(201, NodeId.of(1).text())))) {
            assertStatus(400, manager.operatorClient().send("GET", "/v1/outages?without=" + nodes));
        }
    }

    private NodeId joinRouter(String name) throws Exception {
        NodeId node = manager.join(name).id();
        List<Prefix> routes = List.of(Prefix.parse("10.7.0.0/24"));
        manager.submit(new AdvertiseRoutes(node, routes));
        manager.submit(new ApproveRoutes(node, routes, true));
        return node;
    }

    private List<String> problems(String query) throws Exception {
        return get("/v1/outages" + query).required("outages").findValuesAsString("problem");
    }
}
