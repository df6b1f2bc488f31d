package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests a node's lifecycle from join to removal, as seen by operators and by the node itself. */
@Timeout(120)
class NodeLifecycleTest extends ManagerTestBase {
    private static final Heartbeat HEARTBEAT =
            Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test").build();

    private JsonNode createToken(Map<String, Object> body) throws Exception {
        TestResponse response = manager.operatorClient().send("POST", "/v1/tokens", body);
        assertStatus(201, response);
        return response.json();
    }

    private void join(String token, String name) throws Exception {
        manager.join(name, NodeRole.PEER, token);
    }

    private BufferedReader watch(TestManager.JoinedNode node) throws Exception {
        return new BufferedReader(
                new InputStreamReader(manager.clientFor(node).openStream("/v1/watch"), StandardCharsets.UTF_8));
    }

    /** Returns the next message of the watch stream that is not a keepalive. */
    private static JsonNode nextMessage(BufferedReader lines) throws Exception {
        JsonNode line = Json.mapper().readTree(String.valueOf(lines.readLine()));
        while (line.toString().equals(NetmapStreamClient.KEEPALIVE)) {
            line = Json.mapper().readTree(String.valueOf(lines.readLine()));
        }
        return line;
    }

    @Test
    void pendingNodeCanReadOnlyItsOwnState() throws Exception {
        TestManager.JoinedNode node = manager.joinPending("new");
        manager.join("other");

        assertNull(node.joinResponse().netmap());
        assertFalse(node.joinResponse().node().addresses().isEmpty());
        TestRestClient client = manager.clientFor(node);
        JsonNode row = client.send("GET", "/v1/nodes/" + node.id()).json();
        assertEquals("pending", row.path("status").asString());
        assertEquals("pending approval", row.path("cause").asString());
        assertEquals(
                "token " + manager.view().node(node.id()).orElseThrow().token(),
                row.path("by").asString());
        assertStatus(200, client.send("POST", "/v1/heartbeat", HEARTBEAT));
        for (String path : List.of("/v1/netmap", "/v1/status")) {
            assertEquals("node-pending", client.send("GET", path).slug(), path);
        }
        for (String path : List.of("/v1/nodes", "/v1/nodes/other", "/v1/tokens", "/v1/audit", "/v1/backup")) {
            assertEquals(403, client.send("GET", path).status(), path);
        }
        for (String action : List.of("/approve", "/rotate", "/release")) {
            assertEquals(
                    403, client.send("POST", "/v1/nodes/" + node.id() + action).status(), action);
        }
        assertEquals(1, get("/v1/status").path("nodes").path("pending").asInt());
    }

    @Test
    void approvalIsDeliveredOnExistingStream() throws Exception {
        TestManager.JoinedNode node = manager.joinPending("new");
        try (BufferedReader lines = watch(node)) {
            assertEquals(
                    "node new is awaiting approval; an operator must approve it",
                    nextMessage(lines).path("pending").asString());

            TestResponse response = manager.operatorClient().send("POST", "/v1/nodes/new/approve");

            assertStatus(200, response);
            assertEquals("suspect", get("/v1/nodes/new").path("status").asString());
            assertTrue(nextMessage(lines).path("netmap").isString());
        }
        assertStatus(200, manager.clientFor(node).send("GET", "/v1/netmap"));
        assertProblem("node-wrong-state", manager.operatorClient().send("POST", "/v1/nodes/new/approve"));
        assertStatus(404, manager.operatorClient().send("POST", "/v1/nodes/nobody/approve"));
    }

    @Test
    void pendingNodeIsNotifiedOfRemoval() throws Exception {
        TestManager.JoinedNode node = manager.joinPending("new");
        try (BufferedReader lines = watch(node)) {
            assertTrue(nextMessage(lines).has("pending"));

            assertStatus(204, manager.operatorClient().send("DELETE", "/v1/nodes/new"));

            assertTrue(nextMessage(lines).path("excluded").asString().startsWith("removed"));
        }
    }

    @Test
    void pendingNodeReceivesNoNetmapUntilApproved() throws Exception {
        TestManager.JoinedNode node = manager.joinPending("new");
        try (BufferedReader lines = watch(node)) {
            assertTrue(nextMessage(lines).has("pending"));
            manager.join("other");
            assertStatus(200, manager.operatorClient().send("POST", "/v1/nodes/new/approve"));

            JsonNode first = nextMessage(lines);

            String payload = first.path("netmap").asString().split("\\.", -1)[1];
            String base = new String(Base64.getUrlDecoder().decode(payload), StandardCharsets.UTF_8);
            assertTrue(
                    (base + first.path("deltas")).contains(node.id().text()),
                    "the base netmap or a delta should contain the node");
        }
    }

    @Test
    void managerTokenCannotRequireApproval() throws Exception {
        TestResponse response =
                manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "mgmt", "needsApproval", true));

        assertStatus(400, response);
        assertProblem("invalid", response);
    }

    @Test
    void quarantineReportsEndTimeAndActor() throws Exception {
        manager.join("peer");

        TestResponse response = manager.operatorClient()
                .send("POST", "/v1/nodes/peer/quarantine", Map.of("reason", "odd traffic", "seconds", 7200));

        JsonNode row = response.json();
        assertEquals("quarantined", row.path("status").asString());
        assertEquals("odd traffic", row.path("cause").asString());
        assertEquals("operator first", row.path("by").asString());
        Instant since = Instant.parse(row.path("statusSince").asString());
        assertEquals(
                since.plus(Duration.ofHours(2)),
                Instant.parse(row.path("statusUntil").asString()));
        assertProblem(
                "invalid",
                manager.operatorClient()
                        .send("POST", "/v1/nodes/peer/quarantine", Map.of("reason", "odd", "seconds", 0)));
    }

    @Test
    void removedNodeIsListedWithAllParameter() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");
        assertStatus(204, manager.operatorClient().send("DELETE", "/v1/nodes/peer?reason=disk%20died"));

        assertStatus(404, manager.operatorClient().send("GET", "/v1/nodes/peer"));
        for (String idOrName : List.of("peer", peer.id().text())) {
            JsonNode row = get("/v1/nodes/" + idOrName + "?all=true");
            assertEquals("removed", row.path("status").asString());
            assertEquals("disk died", row.path("cause").asString());
            assertEquals("operator first", row.path("by").asString());
        }
        assertEquals(1, get("/v1/nodes").path("items").size());
        assertEquals(2, get("/v1/nodes?all=true").path("items").size());
        manager.join("peer");
        assertEquals("suspect", get("/v1/nodes/peer?all=true").path("status").asString());
    }

    @Test
    void tokenLineageIncludesRemovedNodes() throws Exception {
        JsonNode token = createToken(Map.of("role", "peer", "uses", 5));
        join(token.path("token").asString(), "first");
        join(token.path("token").asString(), "second");
        manager.operatorClient().send("DELETE", "/v1/nodes/first");

        JsonNode row = get("/v1/tokens/" + token.path("id").asString());

        assertEquals(1, row.path("nodes").size());
        assertEquals(2, row.path("joinedNodes").size());
        JsonNode removed = row.path("joinedNodes").get(0);
        assertEquals("first", removed.path("name").asString());
        assertTrue(removed.has("removed"));
        assertFalse(row.path("joinedNodes").get(1).has("removed"));
    }

    @Test
    void revokingUnknownTokenReturnsNotFound() throws Exception {
        TestResponse response = manager.operatorClient().send("DELETE", "/v1/tokens/t-0123456789abc");

        assertStatus(404, response);
        assertProblem("token-unknown", response);
    }

    @Test
    void tokenIsValidOnlyBetweenNotBeforeAndExpiry() throws Exception {
        Instant notBefore = Instant.now().plusSeconds(3600);
        JsonNode token = createToken(Map.of("role", "peer", "notBefore", notBefore, "ttlSeconds", 600));
        KeyPair keyPair = KeyPairs.generateP256();
        Object request = TestManager.joinRequest(token.path("token").asString(), NodeRole.PEER, "early", keyPair);

        TestResponse early = postJoin(request);
        assertStatus(403, early);
        assertProblem("token-not-yet-valid", early);
        manager.clock.advance(Duration.ofSeconds(3601));
        join(token.path("token").asString(), "intime");
        manager.clock.advance(Duration.ofMinutes(10));
        TestResponse late = postJoin(peerJoinRequest(token.path("token").asString(), "late"));
        assertProblem("token-expired", late);
        assertProblem(
                "invalid",
                manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "peer", "notBefore", "tomorrow")));
    }

    @Test
    void everyTokenRejectionHasReasonAndIsAudited() throws Exception {
        JsonNode used = createToken(Map.of("role", "peer"));
        join(used.path("token").asString(), "first");
        JsonNode revoked = createToken(Map.of("role", "peer"));
        manager.operatorClient()
                .send("DELETE", "/v1/tokens/" + revoked.path("id").asString());
        JsonNode mgmt = createToken(Map.of("role", "mgmt"));
        String foreign;
        try (TestManager other = TestManager.start()) {
            foreign = other.issueToken(NodeRole.PEER, 1).text();
        }
        String valid = createToken(Map.of("role", "peer")).path("token").asString();
        Map<String, String> expectedSlugs = Map.ofEntries(
                Map.entry(used.path("token").asString(), "token-used-up"),
                Map.entry(revoked.path("token").asString(), "token-revoked"),
                Map.entry(mgmt.path("token").asString(), "token-wrong-role"),
                Map.entry(foreign, "token-wrong-cluster"),
                Map.entry(valid.substring(0, valid.length() - 6) + "AAAAAA", "token-malformed"),
                Map.entry("nonsense", "token-malformed"));
        for (Map.Entry<String, String> entry : expectedSlugs.entrySet()) {
            TestResponse response = postJoin(peerJoinRequest(entry.getKey(), null));
            assertEquals(entry.getValue(), response.slug(), response.body());
            assertStatus(403, response);
        }
        manager.context.rejections().flush(manager.context.fabric(), "test");
        String audit = get("/v1/audit?limit=100").toString() + get("/v1/audit?limit=100&nodes=true");
        for (String slug : expectedSlugs.values()) {
            assertTrue(audit.contains(slug), slug);
        }
        for (String token : expectedSlugs.keySet()) {
            assertFalse(audit.contains(token));
        }
    }
}
