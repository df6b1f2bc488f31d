package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.Role;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.JoinResponse;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests a node's lifecycle from join to removal, as seen by operators and by the node itself. */
@Timeout(120)
class NodeLifecycleTest {
    private static final Heartbeat HEARTBEAT = new Heartbeat(1, Revision.ZERO, Revision.ZERO, "1", "test", 0);

    private final TestManager manager = TestManager.start();

    @AfterEach
    void stop() {
        manager.close();
    }

    private JsonNode get(String path) throws Exception {
        TestResponse response = manager.operatorClient().send("GET", path);
        assertEquals(200, response.status(), response.body());
        return response.json();
    }

    private JsonNode createToken(Map<String, Object> body) throws Exception {
        TestResponse response = manager.operatorClient().send("POST", "/v1/tokens", body);
        assertEquals(201, response.status(), response.body());
        return response.json();
    }

    private TestManager.JoinedNode join(String token, String name) throws Exception {
        KeyPair keyPair = KeyPairs.generateP256();
        TestResponse response = manager.anonymousClient()
                .send("POST", "/v1/join", TestManager.joinRequest(token, Role.PEER, name, keyPair));
        assertEquals(200, response.status(), response.body());
        JoinResponse joinResponse = Json.mapper().readValue(response.body(), JoinResponse.class);
        return new TestManager.JoinedNode(
                joinResponse.node().id(),
                name,
                keyPair,
                TlsContexts.context(
                        keyPair.getPrivate(),
                        Certificates.decode(joinResponse.certificate()),
                        Certificates.decode(joinResponse.authorities().get(0).certificate()),
                        manager.trust()),
                joinResponse);
    }

    private TestManager.JoinedNode joinPending(String name) throws Exception {
        return join(
                createToken(Map.of("role", "peer", "needsApproval", true))
                        .path("token")
                        .asString(),
                name);
    }

    private BufferedReader watch(TestManager.JoinedNode node) throws Exception {
        return new BufferedReader(
                new InputStreamReader(manager.clientFor(node).openStream("/v1/watch"), StandardCharsets.UTF_8));
    }

    /** Returns the next message of the netmap stream that is not a ping. */
    private static JsonNode nextMessage(BufferedReader lines) throws Exception {
        JsonNode line = Json.mapper().readTree(String.valueOf(lines.readLine()));
        while (line.has("ping")) {
            line = Json.mapper().readTree(String.valueOf(lines.readLine()));
        }
        return line;
    }

    @Test
    void pendingNodeCanReadOnlyItsOwnState() throws Exception {
        TestManager.JoinedNode node = joinPending("new");
        manager.join("other");

        assertNull(node.joinResponse().netmap());
        assertFalse(node.joinResponse().node().addresses().isEmpty());
        TestRestClient client = manager.clientFor(node);
        JsonNode row = client.send("GET", "/v1/nodes/" + node.id()).json();
        assertEquals("pending", row.path("status").asString());
        assertEquals("pending approval", row.path("cause").asString());
        assertEquals(
                "token " + node.joinResponse().node().token(), row.path("by").asString());
        assertEquals(200, client.send("POST", "/v1/heartbeat", HEARTBEAT).status());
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
        TestManager.JoinedNode node = joinPending("new");
        try (BufferedReader lines = watch(node)) {
            assertTrue(nextMessage(lines).path("pending").asString().endsWith("fabric node approve new"));

            TestResponse response = manager.operatorClient().send("POST", "/v1/nodes/new/approve");

            assertEquals(200, response.status());
            assertEquals("suspect", get("/v1/nodes/new").path("status").asString());
            assertTrue(nextMessage(lines).path("netmap").isString());
        }
        assertEquals(200, manager.clientFor(node).send("GET", "/v1/netmap").status());
        assertEquals(
                "node-wrong-state",
                manager.operatorClient().send("POST", "/v1/nodes/new/approve").slug());
        assertEquals(
                404,
                manager.operatorClient()
                        .send("POST", "/v1/nodes/nobody/approve")
                        .status());
    }

    @Test
    void pendingNodeIsNotifiedOfRemoval() throws Exception {
        TestManager.JoinedNode node = joinPending("new");
        try (BufferedReader lines = watch(node)) {
            assertTrue(nextMessage(lines).has("pending"));

            assertEquals(
                    204,
                    manager.operatorClient().send("DELETE", "/v1/nodes/new").status());

            assertTrue(nextMessage(lines).path("gone").asString().startsWith("removed"));
        }
    }

    @Test
    void pendingNodeReceivesNoNetmapUntilApproved() throws Exception {
        TestManager.JoinedNode node = joinPending("new");
        try (BufferedReader lines = watch(node)) {
            assertTrue(nextMessage(lines).has("pending"));
            manager.join("other");
            assertEquals(
                    200,
                    manager.operatorClient()
                            .send("POST", "/v1/nodes/new/approve")
                            .status());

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

        assertEquals(400, response.status());
        assertEquals("invalid", response.slug());
    }

    @Test
    void quarantineReportsEndTimeAndActor() throws Exception {
        manager.join("peer");

        TestResponse response = manager.operatorClient()
                .send("POST", "/v1/nodes/peer/quarantine", Map.of("reason", "odd traffic", "seconds", 7200));

        JsonNode row = response.json();
        assertEquals("quarantined", row.path("status").asString());
        assertEquals("odd traffic", row.path("cause").asString());
        assertEquals("operator " + manager.operator.id(), row.path("by").asString());
        Instant since = Instant.parse(row.path("statusSince").asString());
        assertEquals(
                since.plus(Duration.ofHours(2)),
                Instant.parse(row.path("statusUntil").asString()));
        assertEquals(
                "invalid",
                manager.operatorClient()
                        .send("POST", "/v1/nodes/peer/quarantine", Map.of("reason", "odd", "seconds", 0))
                        .slug());
    }

    @Test
    void removedNodeIsListedWithAllParameter() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");
        assertEquals(
                204,
                manager.operatorClient()
                        .send("DELETE", "/v1/nodes/peer?reason=disk%20died")
                        .status());

        assertEquals(404, manager.operatorClient().send("GET", "/v1/nodes/peer").status());
        for (String idOrName : List.of("peer", peer.id().text())) {
            JsonNode row = get("/v1/nodes/" + idOrName + "?all=true");
            assertEquals("removed", row.path("status").asString());
            assertEquals("disk died", row.path("cause").asString());
            assertEquals("operator " + manager.operator.id(), row.path("by").asString());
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
        assertEquals(2, row.path("lineage").size());
        JsonNode removed = row.path("lineage").get(0);
        assertEquals("first", removed.path("name").asString());
        assertTrue(removed.has("removed"));
        assertFalse(row.path("lineage").get(1).has("removed"));
    }

    @Test
    void revokingUnknownTokenReturnsNotFound() throws Exception {
        TestResponse response = manager.operatorClient().send("DELETE", "/v1/tokens/t-0123456789abc");

        assertEquals(404, response.status());
        assertEquals("token-unknown", response.slug());
    }

    @Test
    void tokenIsValidOnlyBetweenNotBeforeAndExpiry() throws Exception {
        Instant notBefore = Instant.now().plusSeconds(3600);
        JsonNode token = createToken(Map.of("role", "peer", "notBefore", notBefore, "ttlSeconds", 600));
        KeyPair keyPair = KeyPairs.generateP256();
        Object request = TestManager.joinRequest(token.path("token").asString(), Role.PEER, "early", keyPair);

        TestResponse early = manager.anonymousClient().send("POST", "/v1/join", request);
        assertEquals(403, early.status());
        assertEquals("token-not-yet-valid", early.slug());
        manager.clock.advance(Duration.ofSeconds(3601));
        join(token.path("token").asString(), "intime");
        manager.clock.advance(Duration.ofMinutes(10));
        TestResponse late = manager.anonymousClient()
                .send(
                        "POST",
                        "/v1/join",
                        TestManager.joinRequest(
                                token.path("token").asString(), Role.PEER, "late", KeyPairs.generateP256()));
        assertEquals("token-expired", late.slug());
        assertEquals(
                "invalid",
                manager.operatorClient()
                        .send("POST", "/v1/tokens", Map.of("role", "peer", "notBefore", "tomorrow"))
                        .slug());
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
            foreign = other.issueToken(Role.PEER, 1).text();
        }
        String valid = createToken(Map.of("role", "peer")).path("token").asString();
        Map<String, String> expectedSlugs = Map.of(
                used.path("token").asString(),
                "token-used-up",
                revoked.path("token").asString(),
                "token-revoked",
                mgmt.path("token").asString(),
                "token-wrong-role",
                foreign,
                "token-wrong-cluster",
                valid.substring(0, valid.length() - 6) + "AAAAAA",
                "token-malformed",
                "nonsense",
                "token-malformed");
        for (Map.Entry<String, String> entry : expectedSlugs.entrySet()) {
            TestResponse response = manager.anonymousClient()
                    .send(
                            "POST",
                            "/v1/join",
                            TestManager.joinRequest(entry.getKey(), Role.PEER, null, KeyPairs.generateP256()));
            assertEquals(entry.getValue(), response.slug(), response.body());
            assertEquals(403, response.status());
        }
        manager.context.refusals().flush(manager.context.fabric(), "test");
        String audit = get("/v1/audit?limit=100").toString() + get("/v1/audit?limit=100&nodes=true");
        for (String slug : expectedSlugs.values()) {
            assertTrue(audit.contains(slug), slug);
        }
        for (String token : expectedSlugs.keySet()) {
            assertFalse(audit.contains(token));
        }
    }
}
