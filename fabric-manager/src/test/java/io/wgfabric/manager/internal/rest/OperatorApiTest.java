package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class OperatorApiTest extends ManagerTestBase {
    @Test
    void createdTokenIncludesJoinCommand() throws Exception {
        TestResponse response = manager.operatorClient()
                .send("POST", "/v1/tokens", Map.of("role", "peer", "ttlSeconds", 60, "tags", List.of("a")));

        assertStatus(201, response);
        String token = response.json().path("token").asString();
        assertEquals(
                "fabric peer join --token " + token,
                response.json().path("joinCommand").asString());
        assertEquals(1, response.json().path("uses").asInt());
        JsonNode row = get("/v1/tokens/" + response.json().path("id").asString());
        assertEquals("valid", row.path("state").asString());
        assertFalse(row.toString().contains(token));
    }

    @Test
    void retryWithSameKeyReturnsSameToken() throws Exception {
        Map<String, Object> body = Map.of("role", "peer");

        TestResponse first = manager.operatorClient().send("POST", "/v1/tokens", body, "once");
        TestResponse second = manager.operatorClient().send("POST", "/v1/tokens", body, "once");

        assertEquals(first.json().path("id"), second.json().path("id"));
        assertEquals(1, manager.view().tokens().size());
    }

    @Test
    void rejectsReusedIdempotencyKey() throws Exception {
        manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "peer"), "once");
        TestResponse other = manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "mgmt"), "once");

        assertProblem("request-id-reused", other);
        assertStatus(409, other);
    }

    @Test
    void rejectsInvalidTokenRequests() throws Exception {
        for (Object body : new Object[] {
            Map.of("role", "king"),
            Map.of("ttlSeconds", 60),
            Map.of("role", "peer", "ttlSeconds", 0),
            Map.of("role", "peer", "uses", -1),
            Map.of("role", "peer", "colour", "red"),
            Map.of("role", "peer", "tags", List.of("with space")),
            "[]",
            "{"
        }) {
            TestResponse response = manager.operatorClient().send("POST", "/v1/tokens", body);

            assertEquals("invalid", response.slug(), body + ": " + response.body());
            assertFalse(response.body().contains("java"), response.body());
        }
        assertTrue(manager.view().tokens().isEmpty());
    }

    @Test
    void cascadingRevocationQuarantinesJoinedNodes() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");
        String token =
                String.valueOf(manager.view().node(peer.id()).orElseThrow().token());

        TestResponse response = manager.operatorClient().send("DELETE", "/v1/tokens/" + token + "?cascade=true");

        assertEquals("revoked", response.json().path("state").asString());
        assertEquals("quarantined", get("/v1/nodes/peer").path("status").asString());
        assertStatus(200, manager.operatorClient().send("POST", "/v1/nodes/peer/release"));
        assertEquals("suspect", get("/v1/nodes/peer").path("status").asString());
    }

    @Test
    void unknownTokenIsNotFound() throws Exception {
        assertStatus(404, manager.operatorClient().send("GET", "/v1/tokens/t-0123456789abc"));
        assertProblem("invalid", manager.operatorClient().send("GET", "/v1/tokens/x"));
    }

    @Test
    void paginatesTokenList() throws Exception {
        for (int i = 0; i < 5; i++) {
            manager.issueToken(NodeRole.PEER, 1);
        }
        List<String> ids = new ArrayList<>();
        String after = "";
        int pages = 0;
        while (after != null) {
            JsonNode page = get("/v1/tokens?limit=2" + (after.isEmpty() ? "" : "&after=" + after));
            page.path("items").forEach(token -> ids.add(token.path("id").asString()));
            after = page.path("next").isString() ? page.path("next").asString() : null;
            pages++;
        }
        assertEquals(3, pages);
        assertEquals(
                manager.view().tokens().stream().map(token -> token.id().text()).toList(), ids);
        assertProblem("invalid", manager.operatorClient().send("GET", "/v1/tokens?limit=0"));
    }

    @Test
    void nodeIsFoundByIdAndByName() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");

        assertEquals(get("/v1/nodes/peer"), get("/v1/nodes/" + peer.id()));
        TestResponse unknown = manager.operatorClient().send("GET", "/v1/nodes/nobody");
        assertStatus(404, unknown);
        assertProblem("node-unknown", unknown);
    }

    @Test
    void nodeDetailsIncludeHeartbeatData() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");
        TrafficStats traffic = new TrafficStats(2L, 119L, 1 << 20, 1 << 21);
        Heartbeat heartbeat = Heartbeat.builder(1, new Revision(3), new Revision(2), "9.9", "kernel 1.0.0")
                .peers(4)
                .traffic(traffic)
                .build();

        assertStatus(200, manager.clientFor(peer).send("POST", "/v1/heartbeat", heartbeat));

        JsonNode row = get("/v1/nodes/peer");
        assertEquals("online", row.path("status").asString());
        assertEquals("9.9", row.path("version").asString());
        assertEquals("kernel 1.0.0", row.path("backend").asString());
        assertEquals("127.0.0.1", row.path("remoteAddress").asString());
        assertTrue(row.path("traffic").path("oldestHandshakeSeconds").asInt() >= 119);
        assertEquals(1 << 21, row.path("traffic").path("sentBytes").asInt());
        assertEquals(3, row.path("applied").asInt());
        assertTrue(row.path("lastSeen").isString());
        manager.expireLeases();
        assertEquals("offline", get("/v1/nodes/peer").path("status").asString());
    }

    @Test
    void removedNodeIsNotFound() throws Exception {
        manager.join("peer");

        assertStatus(204, manager.operatorClient().send("DELETE", "/v1/nodes/peer"));
        assertStatus(404, manager.operatorClient().send("GET", "/v1/nodes/peer"));
        assertStatus(404, manager.operatorClient().send("DELETE", "/v1/nodes/peer"));
    }

    @Test
    void nodeCanRemoveItself() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");

        assertStatus(204, manager.clientFor(peer).send("DELETE", "/v1/nodes/" + peer.id()));
        assertTrue(manager.view().node(peer.id()).isEmpty());
    }

    @Test
    void rejectsRemovalOfLastManager() throws Exception {
        assertProblem("last-manager", manager.operatorClient().send("DELETE", "/v1/nodes/m1"));
    }

    /**
     * Makes this manager report a fake list of Raft voters. It lists itself and {@code others}. Only this manager and
     * {@code reachable} appear connected.
     */
    private void fakeVoters(List<String> others, Set<String> reachable) {
        manager.log.overrideStatus(actual -> {
            // In a real cluster, the Raft member ID is the node ID.
            String self = manager.context.self().text();
            TreeSet<String> voters = new TreeSet<>(others);
            voters.removeIf(voter -> manager.view().isRemovedManager(new NodeId(voter)));
            voters.add(self);
            Set<String> connected = new TreeSet<>(reachable);
            connected.add(self);
            return new RaftMemberStatus(
                    self,
                    actual.role(),
                    actual.leader(),
                    actual.generation(),
                    actual.term(),
                    actual.commitIndex(),
                    actual.appliedIndex(),
                    voters,
                    connected);
        });
    }

    @Test
    void rejectsManagerRemovalThatLosesQuorum() throws Exception {
        String second = manager.join("m2", NodeRole.MGMT).id().text();
        String third = manager.join("m3", NodeRole.MGMT).id().text();
        fakeVoters(List.of(second, third), Set.of(second));

        for (String name : List.of("m1", "m2")) {
            TestResponse response = manager.operatorClient().send("DELETE", "/v1/nodes/" + name);
            assertStatus(409, response);
            assertProblem("quorum-at-risk", response);
        }
        assertEquals(3, manager.view().nodes().size());
        assertStatus(204, manager.operatorClient().send("DELETE", "/v1/nodes/m3"));
        assertStatus(404, manager.operatorClient().send("DELETE", "/v1/nodes/" + third));
    }

    @Test
    void rejectsRemovalOfTheOnlyVoter() throws Exception {
        manager.join("m2", NodeRole.MGMT);
        fakeVoters(List.of(), Set.of());

        assertProblem("quorum-at-risk", manager.operatorClient().send("DELETE", "/v1/nodes/m1"));
    }

    @Test
    void removesManagerIfQuorumRemains() throws Exception {
        String second = manager.join("m2", NodeRole.MGMT).id().text();
        fakeVoters(List.of(second), Set.of(second));

        assertStatus(204, manager.operatorClient().send("DELETE", "/v1/nodes/m2"));
    }

    @Test
    void statusDescribesCluster() throws Exception {
        manager.join("peer");
        JsonNode status = get("/v1/status");

        assertEquals(
                manager.context.keyring().cluster().text(),
                status.path("cluster").asString());
        assertEquals("m1", status.path("leader").path("name").asString());
        assertEquals(manager.view().digest().hex(), status.path("digest").asString());
        assertEquals("in-memory", status.path("engine").asString());
        assertEquals(2, status.path("nodes").path("total").asInt());
        assertEquals("leader", status.path("managers").get(0).path("role").asString());
        assertEquals(manager.context.self().text(), status.path("voters").get(0).asString());
        assertFalse(status.has("stale"));
    }

    @Test
    void auditLogRecordsActorActionAndAddress() throws Exception {
        manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "peer"));
        JsonNode latest = get("/v1/audit?limit=1").path("items").get(0);

        assertEquals("create-token", latest.path("action").asString());
        assertEquals(
                manager.operator.id().text(), latest.path("actor").path("id").asString());
        assertEquals("127.0.0.1", latest.path("actor").path("remoteAddress").asString());
        long number = latest.path("number").asLong();
        assertEquals(0, get("/v1/audit?after=" + number).path("items").size());
        assertEquals(2, get("/v1/audit?limit=2&after=0").path("items").size());
    }

    @Test
    void auditLogRecordsUnauthenticatedRequests() throws Exception {
        manager.anonymousClient().send("GET", "/v1/nodes");
        manager.context.rejections().flush(manager.context.fabric(), "test");

        JsonNode latest = get("/v1/audit?limit=1&nodes=true").path("items").get(0);
        assertEquals("record-rejection", latest.path("action").asString());
        assertEquals("GET /v1/nodes", latest.path("subject").asString());
        assertEquals("unauthenticated", latest.path("outcome").asString());
    }

    @Test
    void quorumLossRejectsWritesAndMarksReadsStale() throws Exception {
        String peer = manager.join("peer").id().text();
        TestResponse created = manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "peer"));
        String token = created.json().path("id").asString();
        manager.log.loseQuorum("no quorum (2 of 3 managers unreachable: m-b, m-c)");
        TestResponse rejected = manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "peer"));

        assertStatus(503, rejected);
        assertProblem("no-majority", rejected);
        assertEquals("1", rejected.retryAfter());
        assertEquals(
                "no quorum (2 of 3 managers unreachable: m-b, m-c); if the unreachable"
                        + " managers are permanently lost, recover the cluster",
                rejected.json().path("detail").asString());
        assertEquals("recover-cluster", rejected.json().at("/remedy/action").asString());
        for (String path : List.of(
                "/v1/nodes", "/v1/nodes/" + peer, "/v1/tokens", "/v1/tokens/" + token, "/v1/status", "/v1/audit")) {
            TestResponse read = manager.operatorClient().send("GET", path);
            assertEquals(200, read.status(), path);
            assertTrue(read.json().path("stale").asBoolean() && read.stale(), path);
        }
        assertStatus(503, manager.anonymousClient().send("GET", "/readyz"));
        assertStatus(200, manager.anonymousClient().send("GET", "/healthz"));
    }

    @Test
    void closedLogReturnsUnavailable() throws Exception {
        manager.context.fabric().log().close();
        TestResponse response = manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "peer"));

        assertStatus(503, response);
        assertProblem("unavailable", response);
        assertStatus(503, manager.anonymousClient().send("GET", "/healthz"));
    }
}
