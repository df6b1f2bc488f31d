package io.wgfabric.manager.internal.ipam;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class IpAddressResourceTest extends ManagerTestBase {
    private TestResponse reserve(String address, String name) throws Exception {
        return manager.operatorClient().send("POST", "/v1/ipam/reservations", Map.of("address", address, "name", name));
    }

    @Test
    void reservedAddressIsListedAndAssignedToItsNode() throws Exception {
        TestResponse response = reserve("10.0.7.7", "db-1");

        assertStatus(201, response);
        assertEquals("reserved", response.json().path("state").asString());
        assertEquals("db-1", response.json().path("reservedFor").asString());
        TestManager.JoinedNode node = manager.joinPending("db-1");
        assertEquals("10.0.7.7", node.joinResponse().node().addresses().get(0).toString());
        JsonNode last = get("/v1/ipam/addresses?after=10.0.7.6").path("items").path(0);
        assertEquals("leased", last.path("state").asString());
        assertEquals("db-1", last.path("name").asString());
    }

    @Test
    void releasedAddressShowsCooldownAndCanBeFreedEarly() throws Exception {
        TestManager.JoinedNode node = manager.join("db-1");
        String address = node.joinResponse().node().addresses().get(0).toString();
        manager.submit(new RemoveNode(node.id(), "test"));

        JsonNode row = get("/v1/ipam/addresses").path("items").path(1);
        assertEquals(address, row.path("address").asString());
        assertEquals("cooldown", row.path("state").asString());
        assertTrue(row.path("usableFrom").isString(), row.toString());
        TestResponse freed = manager.operatorClient().send("DELETE", "/v1/ipam/addresses/" + address);
        assertEquals("free", freed.json().path("state").asString(), freed.body());
        TestResponse retry = manager.operatorClient().send("DELETE", "/v1/ipam/addresses/" + address);
        assertStatus(404, retry);
        assertProblem("address-unknown", retry);
    }

    @Test
    void addPoolIsIdempotentAndReportsUsage() throws Exception {
        TestResponse response =
                manager.operatorClient().send("POST", "/v1/ipam/pools", Map.of("pool", "fd00:7::/64"), "once");
        TestResponse retry =
                manager.operatorClient().send("POST", "/v1/ipam/pools", Map.of("pool", "fd00:7::/64"), "once");

        assertStatus(201, response);
        assertEquals(response.body(), retry.body());
        JsonNode pools = get("/v1/ipam/pools").path("items");
        assertEquals(2, pools.size());
        assertEquals("10.0.0.0/16", pools.path(0).path("pool").asString());
        assertEquals(65_534, pools.path(0).path("size").asInt());
        assertEquals(1, pools.path(0).path("leased").asInt());
        assertEquals("18446744073709551615", pools.path(1).path("size").asString());
        assertEquals(2, manager.join("both").joinResponse().node().addresses().size());
    }

    @Test
    void rejectsInvalidRequests() throws Exception {
        for (Object body : new Object[] {
            Map.of(), Map.of("pool", "10.9.0.1/16"), Map.of("pool", "8.8.8.0/24"), Map.of("pool", "10.0.4.0/24"), "[]"
        }) {
            TestResponse response = manager.operatorClient().send("POST", "/v1/ipam/pools", body);
            assertProblem("invalid", response);
        }
        for (Object body : new Object[] {
            Map.of("address", "10.0.0.9"),
            Map.of("name", "db-1"),
            Map.of("address", "10.0.0.0", "name", "db-1"),
            Map.of("address", "192.0.2.1", "name", "db-1"),
            Map.of("address", "10.0.0.9", "name", "no name"),
        }) {
            TestResponse response = manager.operatorClient().send("POST", "/v1/ipam/reservations", body);
            assertProblem("invalid", response);
        }
        assertProblem("address-taken", reserve("10.0.0.1", "db-1"));
        assertProblem("invalid", manager.operatorClient().send("DELETE", "/v1/ipam/addresses/here"));
        assertProblem("invalid", manager.operatorClient().send("GET", "/v1/ipam/addresses?after=x"));
    }

    @Test
    void paginatesInAddressOrder() throws Exception {
        for (String last : List.of("9", "10", "100")) {
            reserve("10.0.0." + last, "n" + last);
        }
        List<String> addresses = new ArrayList<>();
        String after = "";
        while (after != null) {
            JsonNode page = get("/v1/ipam/addresses?limit=1" + (after.isEmpty() ? "" : "&after=" + after));
            page.path("items").forEach(row -> addresses.add(row.path("address").asString()));
            after = page.path("next").isString() ? page.path("next").asString() : null;
        }
        assertEquals(List.of("10.0.0.1", "10.0.0.9", "10.0.0.10", "10.0.0.100"), addresses);
    }

    @Test
    void auditLogRecordsReservations() throws Exception {
        reserve("10.0.0.9", "db-1");
        reserve("10.0.0.9", "db-2");

        JsonNode audit = get("/v1/audit?limit=2").path("items");
        assertEquals("reserve-address", audit.path(0).path("action").asString(), audit.toString());
        assertEquals("10.0.0.9", audit.path(0).path("subject").asString());
        assertEquals("for node db-1", audit.path(0).path("detail").asString());
        assertEquals("address-taken", audit.path(1).path("outcome").asString());
    }
}
