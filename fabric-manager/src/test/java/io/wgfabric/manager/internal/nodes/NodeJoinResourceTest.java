package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.audit.RejectedRequestAuditor;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import io.wgfabric.core.internal.tokens.TokenIssuer;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.protocol.internal.wire.Lease;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class NodeJoinResourceTest extends ManagerTestBase {
    private static JoinRequest request(String token, NodeRole role) {
        return TestManager.joinRequest(token, role, null, KeyPairs.generateP256());
    }

    @Test
    void peerReceivesValidCertificateAndNetmap() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer-1");
        JoinResponse joinResponse = peer.joinResponse();

        ClusterTrustManager anyNode = new ClusterTrustManager(
                () -> TrustBundle.of(joinResponse.trustBundle()), joinResponse.cluster(), id -> true, manager.clock);
        assertEquals(
                peer.id(),
                anyNode.verify(Certificates.decode(joinResponse.certificate())).node());
        Netmap netmap = new NetmapVerifier(
                        joinResponse.cluster(), manager.context.keyring()::trustBundle, manager.clock)
                .verify(Objects.requireNonNull(joinResponse.signedNetmap()), 1)
                .netmap();
        assertTrue(netmap.member(peer.id()).isPresent());
        assertNull(joinResponse.sealingKey());
    }

    @Test
    void managerReceivesSealingKeyAndReplicationAddresses() throws Exception {
        JoinResponse joinResponse = manager.join("m2", NodeRole.MGMT).joinResponse();

        assertNotNull(joinResponse.sealingKey());
        assertEquals(List.of("127.0.0.1:2"), joinResponse.replication());
    }

    @Test
    void replicaGetsASuffixUnlessTheHolderOfItsNameIsOffline() throws Exception {
        addService("orders");
        String token = ephemeralToken(CreateTokenRequest.builder().tags("orders"));
        assertEquals("web", joinedName(peerJoinRequest(token, "web")));
        recordHeartbeatOfWeb();
        manager.clock.advance(Lease.SHORT.ttl());
        JoinRequest second = peerJoinRequest(token, "web");
        String suffixed = joinedName(second);
        assertTrue(suffixed.matches("web-\\w{6}"), suffixed);

        manager.expireLeases();

        assertEquals(suffixed, joinedName(second));
        assertEquals(List.of(), manager.view().removedNodes(), "a retry replaces no node");
        assertEquals("web", joinedName(peerJoinRequest(token, "web")));
    }

    @Test
    void restartedNodeWaitsForItsNameUnlessTheHolderIsAlive() throws Exception {
        String token = ephemeralToken(CreateTokenRequest.builder());
        assertEquals("web", joinedName(peerJoinRequest(token, "web")));

        var sibling = startJoin(token);
        recordHeartbeatOfWeb();
        assertTrue(sibling.get().text().startsWith("web-"));

        var successor = startJoin(token);
        manager.expireLeases();
        assertEquals("web", successor.get().text());
    }

    @Test
    void tokenForANameWaitsForItUnlessTheHolderIsAlive() throws Exception {
        addService("orders");
        String token =
                ephemeralToken(CreateTokenRequest.builder().tags("orders").name("web"));
        assertEquals("web", joinedName(peerJoinRequest(token, "web")));

        var sibling = startJoin(token);
        recordHeartbeatOfWeb();
        String conflict = assertThrows(ExecutionException.class, sibling::get).toString();
        assertTrue(conflict.contains("give replicas a token without a name"), conflict);

        var successor = startJoin(token);
        manager.expireLeases();
        assertEquals("web", successor.get().text());
    }

    @Test
    void ineligibleAnnouncementDoesNotMakeANodeAReplica() throws Exception {
        TestResponse response = manager.clientFor(manager.join("web")).send("POST", "/v1/heartbeat", announcement());

        assertStatus(200, response);
        assertFalse(manager.context.presence().leaseOf(web()).isShort());
    }

    @Test
    void replicaHasAShortLeaseUntilItWithdraws() throws Exception {
        addService("orders");
        TestRestClient client = manager.clientFor(manager.join("web"));
        assertStatus(
                200, manager.operatorClient().send("PUT", "/v1/nodes/web/tags", Map.of("tags", List.of("orders"))));

        JsonNode announced =
                client.send("POST", "/v1/heartbeat", announcement()).json();
        JsonNode withdrawn = client.send("POST", "/v1/heartbeat", announcement().withServices(null))
                .json();

        assertEquals("PT6S", announced.path("lease").path("ttl").asString());
        assertEquals(
                Lease.forCluster(manager.view().nodes().size()).ttl().toString(),
                withdrawn.path("lease").path("ttl").asString());
    }

    @Test
    void nameIsNotGivenAwayDuringAMassFailure() throws Exception {
        String token = ephemeralToken(CreateTokenRequest.builder());
        for (String name : List.of("web", "db", "cache")) {
            assertEquals(name, joinedName(peerJoinRequest(token, name)));
        }
        manager.context.presence().update(manager.view().nodes());
        manager.expireLeases();

        assertTrue(joinedName(peerJoinRequest(token, "web")).startsWith("web-"));
        assertEquals(List.of(), manager.view().removedNodes());
        assertTrue(manager.operatorClient()
                .send("GET", "/v1/status")
                .json()
                .path("massFailure")
                .asBoolean());
    }

    private void addService(String name) throws Exception {
        assertStatus(200, manager.operatorClient().send("PUT", "/v1/services/" + name, Map.of("tag", name)));
    }

    /** Returns once the join has found the holder of its name. */
    private CompletableFuture<NodeName> startJoin(String token) throws Exception {
        JoinRequest request = peerJoinRequest(token, "web");
        var name = new CompletableFuture<NodeName>().orTimeout(10, TimeUnit.SECONDS);
        var thread = new CompletableFuture<Thread>();
        name.completeAsync(
                () -> manager.context
                        .admission()
                        .join(request, "192.0.2.1")
                        .node()
                        .name(),
                task -> thread.complete(Thread.startVirtualThread(task)));
        // A join waits with a timeout only between its checks of the holder.
        await().until(() -> thread.join().getState() == Thread.State.TIMED_WAITING);
        return name;
    }

    private NodeId web() {
        return manager.view().node(new NodeName("web")).orElseThrow().id();
    }

    private static Heartbeat announcement() {
        return Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                .services(List.of(new NodeName("orders")))
                .build();
    }

    private void recordHeartbeatOfWeb() {
        manager.clock.advance(Duration.ofMillis(1));
        manager.context.presence().recordHeartbeat(web(), announcement());
    }

    private String ephemeralToken(CreateTokenRequest.Builder token) {
        return manager.issueToken(token.ephemeral(Duration.ofHours(1)).uses(5).build())
                .text();
    }

    private String joinedName(JoinRequest request) throws Exception {
        TestResponse response = postJoin(request);
        assertStatus(200, response);
        return response.json().at("/node/name").asString();
    }

    @Test
    void retryReturnsSameNodeWithoutConsumingTokenAgain() throws Exception {
        TokenIssuer.SignedToken token = manager.issueToken(NodeRole.PEER, 5);
        JoinRequest request = request(token.text(), NodeRole.PEER);

        JoinResponse first = Json.mapper().readValue(postJoin(request).body(), JoinResponse.class);
        JoinResponse second = Json.mapper().readValue(postJoin(request).body(), JoinResponse.class);

        assertEquals(first.node().id(), second.node().id());
        assertEquals(1, useCount(token));
    }

    @Test
    void singleUseTokenAdmitsOneOfConcurrentJoins() throws Exception {
        TokenIssuer.SignedToken token = manager.issueToken(NodeRole.PEER, 1);
        ExecutorService clients = Executors.newFixedThreadPool(8);
        List<Future<TestResponse>> responses = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            responses.add(clients.submit(() -> postJoin(request(token.text(), NodeRole.PEER))));
        }
        List<String> rejections = new ArrayList<>();
        for (Future<TestResponse> response : responses) {
            if (response.get().status() != 200) {
                rejections.add(response.get().slug());
            }
        }
        clients.shutdownNow();

        assertEquals(15, rejections.size());
        assertTrue(rejections.stream().allMatch("token-used-up"::equals));
        assertEquals(1, useCount(token));
    }

    /**
     * Tests that rejected joins cannot flood the audit log. Otherwise the holder of a used-up token could push other
     * entries out.
     */
    @Test
    @Tag("slow")
    void excessRejectionsAreAggregatedAndRetriesStillSucceed() throws Exception {
        TokenIssuer.SignedToken token = manager.issueToken(NodeRole.PEER, 1);
        KeyPair keyPair = KeyPairs.generateP256();
        JoinRequest winner = TestManager.joinRequest(token.text(), NodeRole.PEER, null, keyPair);
        TestResponse admitted = postJoin(winner);
        assertStatus(200, admitted);
        int excess = 20;
        TestRestClient anonymous = manager.anonymousClient();
        for (int i = 0; i < RejectedRequestAuditor.MAX_AUDITED_PER_TOKEN + excess; i++) {
            JoinRequest loser = TestManager.joinRequest(token.text(), NodeRole.PEER, null, keyPair);
            assertProblem("token-used-up", anonymous.send("POST", "/v1/join", loser));
        }

        assertEquals(
                RejectedRequestAuditor.MAX_AUDITED_PER_TOKEN,
                auditEntries("join-node", "token-used-up").size(),
                "the first rejections should be audited individually");
        manager.context.rejections().flush(manager.context.fabric(), "test");
        await().untilAsserted(() -> assertEquals(
                List.of("rejected requests: " + excess),
                auditEntries("record-rejection", "token-used-up").stream()
                        .map(AuditEntry::detail)
                        .toList()));
        TestResponse retry = postJoin(winner);
        assertEquals(200, retry.status(), "retrying the successful join should succeed");
        assertEquals(admitted.json().path("node"), retry.json().path("node"));
        TestResponse withOtherToken =
                postJoin(request(manager.issueToken(NodeRole.PEER, 1).text(), NodeRole.PEER));
        assertEquals(200, withOtherToken.status(), "joining with another token should succeed");
    }

    private List<AuditEntry> auditEntries(String action, String outcome) {
        FabricStateView view = manager.view();
        return Stream.concat(view.audit().stream(), view.nodeAudit().stream())
                .filter(entry ->
                        entry.action().equals(action) && entry.outcome().equals(outcome))
                .toList();
    }

    private int useCount(TokenIssuer.SignedToken token) {
        return manager.view().token(token.token().id()).orElseThrow().used();
    }

    private void assertRejected(String slug, int status, JoinRequest request) throws Exception {
        FabricStateView before = manager.view();
        TestResponse response = postJoin(request);
        FabricStateView after = manager.view();

        assertEquals(slug, response.slug());
        assertEquals(status, response.status());
        assertEquals(before.nodes(), after.nodes());
        assertEquals(List.copyOf(before.tokens()), List.copyOf(after.tokens()));
    }

    @Test
    void rejectsMalformedToken() throws Exception {
        assertRejected("token-malformed", 403, request("nonsense", NodeRole.PEER));
    }

    @Test
    void rejectsTamperedToken() throws Exception {
        String token = manager.issueToken(NodeRole.PEER, 1).text();
        int middle = token.lastIndexOf('.') + 10;
        char other = token.charAt(middle) == 'A' ? 'B' : 'A';
        String altered = token.substring(0, middle) + other + token.substring(middle + 1);

        assertRejected("token-malformed", 403, request(altered, NodeRole.PEER));
    }

    @Test
    void rejectsTokenFromOtherCluster() throws Exception {
        try (TestManager other = TestManager.start()) {
            String token = other.issueToken(NodeRole.PEER, 1).text();
            assertRejected("token-wrong-cluster", 403, request(token, NodeRole.PEER));
        }
    }

    @Test
    void rejectsExpiredToken() throws Exception {
        String token = manager.issueToken(NodeRole.PEER, 1).text();
        manager.clock.advance(Duration.ofHours(2));

        assertRejected("token-expired", 403, request(token, NodeRole.PEER));
    }

    @Test
    void rejectsRevokedToken() throws Exception {
        TokenIssuer.SignedToken token = manager.issueToken(NodeRole.PEER, 1);
        manager.submit(new RevokeToken(token.token().id(), false));

        assertRejected("token-revoked", 403, request(token.text(), NodeRole.PEER));
    }

    @Test
    void rejectsExhaustedToken() throws Exception {
        TokenIssuer.SignedToken token = manager.issueToken(NodeRole.PEER, 1);
        assertStatus(200, postJoin(request(token.text(), NodeRole.PEER)));

        assertRejected("token-used-up", 403, request(token.text(), NodeRole.PEER));
    }

    @Test
    void rejectsManagerWithPeerToken() throws Exception {
        String token = manager.issueToken(NodeRole.PEER, 1).text();
        assertRejected("token-wrong-role", 403, request(token, NodeRole.MGMT));
    }

    @Test
    void rejectsDuplicateName() throws Exception {
        manager.join("twin");
        String token = manager.issueToken(NodeRole.PEER, 1).text();
        assertRejected("name-taken", 409, peerJoinRequest(token, "twin"));
    }

    @Test
    void ignoresFieldOfNewerAgent() throws Exception {
        String token = manager.issueToken(NodeRole.PEER, 1).text();
        String json = Json.mapper().writeValueAsString(peerJoinRequest(token, "new"));

        TestResponse response = postJoin("{\"surprise\":1," + json.substring(1));

        assertStatus(200, response);
    }

    @Test
    void reportsInvalidValueWithFieldAndReason() throws Exception {
        JoinRequest request =
                peerJoinRequest(manager.issueToken(NodeRole.PEER, 1).text(), "new");
        String json = Json.mapper().writeValueAsString(request);

        TestResponse response = postJoin(json.replace(request.keys().main().toString(), "short"));

        assertStatus(400, response);
        String detail = response.json().path("detail").asString();
        assertTrue(detail.startsWith("field 'keys.main': invalid public key: expected 44"), detail);
    }

    @Test
    void rejectsMissingFields() throws Exception {
        assertProblem("invalid", postJoin("{}"));
        assertProblem("invalid", postJoin(""));
        assertProblem("invalid", postJoin("not json"));
    }
}
