package io.wgfabric.manager.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Command.RevokeToken;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.Role;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.manager.RejectionAggregator;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.presence.NodePresenceTracker;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodeJoinResourceTest {
    private final TestManager manager = TestManager.start();

    @AfterEach
    void stop() {
        manager.close();
    }

    private TestResponse join(JoinRequest request) throws Exception {
        return manager.anonymousClient().send("POST", "/v1/join", request);
    }

    private static JoinRequest request(String token, Role role) {
        return TestManager.joinRequest(token, role, null, KeyPairs.generateP256());
    }

    @Test
    void peerReceivesValidCertificateAndNetmap() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer-1");
        JoinResponse joinResponse = peer.joinResponse();

        ClusterTrustManager anyNode = new ClusterTrustManager(
                () -> TrustBundle.of(joinResponse.authorities()), joinResponse.cluster(), id -> true, manager.clock);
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
        JoinResponse joinResponse = manager.join("m2", Role.MGMT).joinResponse();

        assertNotNull(joinResponse.sealingKey());
        assertEquals(List.of("127.0.0.1:2"), joinResponse.replication());
    }

    /** Verifies that a new node can take the name of an offline ephemeral node, as when a container restarts. */
    @Test
    void newNodeTakesOverNameOfOfflineEphemeralNode() throws Exception {
        TestResponse token = manager.operatorClient()
                .send("POST", "/v1/tokens", Map.of("role", "peer", "ephemeral", true, "uses", 5));
        String text = token.json().path("token").asString();
        TestResponse first = join(TestManager.joinRequest(text, Role.PEER, "web-1", KeyPairs.generateP256()));
        assertEquals(200, first.status(), first::body);

        // The offline timer starts when the manager first checks a node, so trigger that before advancing the clock.
        manager.context
                .fabric()
                .view()
                .nodes()
                .forEach(node -> manager.context.presence().silentSince(node.id()));

        CompletableFuture<TestResponse> second = CompletableFuture.supplyAsync(() -> {
            try {
                return join(TestManager.joinRequest(text, Role.PEER, "web-1", KeyPairs.generateP256()));
            } catch (Exception e) {
                throw new CompletionException(e);
            }
        });
        // This join waits while its predecessor may still be alive; other joins are not blocked.
        manager.join("web-2");
        assertFalse(second.isDone());
        manager.clock.advance(NodePresenceTracker.OFFLINE_AFTER);
        assertEquals(200, second.get(10, TimeUnit.SECONDS).status());
        assertEquals(
                1,
                manager.context.fabric().view().nodes().stream()
                        .filter(node -> node.name().text().equals("web-1"))
                        .count());
    }

    @Test
    void retryReturnsSameNodeWithoutConsumingTokenAgain() throws Exception {
        TokenIssuer.IssuedToken token = manager.issueToken(Role.PEER, 5);
        JoinRequest request = request(token.text(), Role.PEER);

        JoinResponse first = Json.mapper().readValue(join(request).body(), JoinResponse.class);
        JoinResponse second = Json.mapper().readValue(join(request).body(), JoinResponse.class);

        assertEquals(first.node().id(), second.node().id());
        assertEquals(1, useCount(token));
    }

    @Test
    void singleUseTokenAdmitsOneOfConcurrentJoins() throws Exception {
        TokenIssuer.IssuedToken token = manager.issueToken(Role.PEER, 1);
        ExecutorService clients = Executors.newFixedThreadPool(8);
        List<Future<TestResponse>> responses = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            responses.add(clients.submit(() -> join(request(token.text(), Role.PEER))));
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
     * Verifies that excess join rejections are aggregated in the audit log, and that valid retries succeed. The holder
     * of an exhausted token must not be able to flush other entries out of the audit log.
     */
    @Test
    void excessRejectionsAreAggregatedAndRetriesStillSucceed() throws Exception {
        TokenIssuer.IssuedToken token = manager.issueToken(Role.PEER, 1);
        KeyPair keyPair = KeyPairs.generateP256();
        JoinRequest winner = TestManager.joinRequest(token.text(), Role.PEER, null, keyPair);
        TestResponse admitted = join(winner);
        assertEquals(200, admitted.status());
        int excess = 20;
        TestRestClient anonymous = manager.anonymousClient();
        for (int i = 0; i < RejectionAggregator.MAX_AUDITED_PER_TOKEN + excess; i++) {
            JoinRequest loser = TestManager.joinRequest(token.text(), Role.PEER, null, keyPair);
            assertEquals(
                    "token-used-up", anonymous.send("POST", "/v1/join", loser).slug());
        }

        assertEquals(
                RejectionAggregator.MAX_AUDITED_PER_TOKEN,
                auditEntries("join-node", "token-used-up").size(),
                "the first rejections should be audited individually");
        manager.context.refusals().flush(manager.context.fabric(), "test");
        await().untilAsserted(() -> assertEquals(
                List.of("rejected " + excess + " times: token-used-up"),
                auditEntries("record-refusal", "accepted").stream()
                        .map(AuditEntry::detail)
                        .filter(detail -> detail.endsWith("token-used-up"))
                        .toList()));
        TestResponse retry = join(winner);
        assertEquals(200, retry.status(), "retrying the successful join should succeed");
        assertEquals(admitted.json().path("node"), retry.json().path("node"));
        assertEquals(
                200,
                join(request(manager.issueToken(Role.PEER, 1).text(), Role.PEER))
                        .status(),
                "joining with another token should succeed");
    }

    private List<AuditEntry> auditEntries(String action, String outcome) {
        FabricView view = manager.context.fabric().view();
        return Stream.concat(view.audit().stream(), view.routineAudit().stream())
                .filter(entry ->
                        entry.action().equals(action) && entry.outcome().equals(outcome))
                .toList();
    }

    private int useCount(TokenIssuer.IssuedToken token) {
        return manager.context
                .fabric()
                .view()
                .token(token.token().id())
                .orElseThrow()
                .used();
    }

    private void assertRejected(String slug, int status, JoinRequest request) throws Exception {
        FabricView before = manager.context.fabric().view();
        TestResponse response = join(request);
        FabricView after = manager.context.fabric().view();

        assertEquals(slug, response.slug());
        assertEquals(status, response.status());
        assertEquals(before.nodes(), after.nodes());
        assertEquals(List.copyOf(before.tokens()), List.copyOf(after.tokens()));
    }

    @Test
    void rejectsMalformedToken() throws Exception {
        assertRejected("token-malformed", 403, request("nonsense", Role.PEER));
    }

    @Test
    void rejectsTamperedToken() throws Exception {
        String token = manager.issueToken(Role.PEER, 1).text();
        int middle = token.lastIndexOf('.') + 10;
        char other = token.charAt(middle) == 'A' ? 'B' : 'A';
        String altered = token.substring(0, middle) + other + token.substring(middle + 1);

        assertRejected("token-malformed", 403, request(altered, Role.PEER));
    }

    @Test
    void rejectsTokenFromOtherCluster() throws Exception {
        try (TestManager other = TestManager.start()) {
            assertRejected(
                    "token-wrong-cluster",
                    403,
                    request(other.issueToken(Role.PEER, 1).text(), Role.PEER));
        }
    }

    @Test
    void rejectsExpiredToken() throws Exception {
        String token = manager.issueToken(Role.PEER, 1).text();
        manager.clock.advance(Duration.ofHours(2));

        assertRejected("token-expired", 403, request(token, Role.PEER));
    }

    @Test
    void rejectsRevokedToken() throws Exception {
        TokenIssuer.IssuedToken token = manager.issueToken(Role.PEER, 1);
        manager.submit(new RevokeToken(token.token().id(), false));

        assertRejected("token-revoked", 403, request(token.text(), Role.PEER));
    }

    @Test
    void rejectsExhaustedToken() throws Exception {
        TokenIssuer.IssuedToken token = manager.issueToken(Role.PEER, 1);
        assertEquals(200, join(request(token.text(), Role.PEER)).status());

        assertRejected("token-used-up", 403, request(token.text(), Role.PEER));
    }

    @Test
    void rejectsManagerWithPeerToken() throws Exception {
        assertRejected(
                "token-wrong-role",
                403,
                request(manager.issueToken(Role.PEER, 1).text(), Role.MGMT));
    }

    @Test
    void rejectsDuplicateName() throws Exception {
        manager.join("twin");
        KeyPair tls = KeyPairs.generateP256();

        assertRejected(
                "name-taken",
                409,
                TestManager.joinRequest(manager.issueToken(Role.PEER, 1).text(), Role.PEER, "twin", tls));
    }

    @Test
    void reportsUnknownFieldByName() throws Exception {
        String json = Json.mapper()
                .writeValueAsString(TestManager.joinRequest(
                        manager.issueToken(Role.PEER, 1).text(), Role.PEER, "new", KeyPairs.generateP256()));

        TestResponse response =
                manager.anonymousClient().send("POST", "/v1/join", "{\"surprise\":1," + json.substring(1));

        assertEquals(400, response.status());
        assertEquals("unknown field 'surprise'", response.json().path("detail").asString());
    }

    @Test
    void reportsInvalidValueWithFieldAndReason() throws Exception {
        TestResponse response = manager.anonymousClient().send("POST", "/v1/join", "{\"keys\":{\"main\":\"short\"}}");

        assertEquals(400, response.status());
        String detail = response.json().path("detail").asString();
        assertTrue(detail.startsWith("field 'keys.main': invalid public key: expected 44"), detail);
    }

    @Test
    void rejectsMissingFields() throws Exception {
        assertEquals(
                "invalid",
                manager.anonymousClient().send("POST", "/v1/join", "{}").slug());
        assertEquals(
                "invalid",
                manager.anonymousClient().send("POST", "/v1/join", "").slug());
        assertEquals(
                "invalid",
                manager.anonymousClient().send("POST", "/v1/join", "not json").slug());
    }
}
