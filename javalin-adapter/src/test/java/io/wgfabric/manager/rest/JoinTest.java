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
import io.wgfabric.api.Role;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.manager.RejectionAggregator;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.presence.PresenceTracker;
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

class JoinTest {
    private final LoneManager manager = LoneManager.start();

    @AfterEach
    void stop() {
        manager.close();
    }

    private Reply join(JoinRequest request) throws Exception {
        return manager.nobody().ask("POST", "/v1/join", request);
    }

    private static JoinRequest request(String token, Role role) {
        return LoneManager.request(token, role, null, KeyPairs.generateP256());
    }

    @Test
    void admittedPeerGetsACertificateAndAConfigurationThatVerify() throws Exception {
        LoneManager.Joined peer = manager.join("peer-1");
        JoinResponse answer = peer.answer();

        ClusterTrustManager anyNode = new ClusterTrustManager(
                () -> TrustBundle.of(answer.authorities()), answer.cluster(), id -> true, manager.clock);
        assertEquals(
                peer.id(),
                anyNode.verify(Certificates.decode(answer.certificate())).node());
        Netmap netmap = new NetmapVerifier(answer.cluster(), manager.core.keyring()::trustBundle, manager.clock)
                .verify(Objects.requireNonNull(answer.signedNetmap()), 1)
                .netmap();
        assertTrue(netmap.member(peer.id()).isPresent());
        assertNull(answer.sealingKey());
    }

    @Test
    void admittedManagerGetsTheSealingKeyAndTheOthersAddresses() throws Exception {
        JoinResponse answer = manager.join("m2", Role.MGMT).answer();

        assertNotNull(answer.sealingKey());
        assertEquals(List.of("127.0.0.1:2"), answer.replication());
    }

    /** A container that was killed starts again with the token and the name that it had. */
    @Test
    void aSuccessorTakesTheNameOfAnEphemeralNodeOnceThatOneIsAway() throws Exception {
        Reply token =
                manager.operator().ask("POST", "/v1/tokens", Map.of("role", "peer", "ephemeral", true, "uses", 5));
        String text = token.json().path("token").asString();
        Reply first = join(LoneManager.request(text, Role.PEER, "web-1", KeyPairs.generateP256()));
        assertEquals(200, first.status(), first::body);

        // Silence counts from when the manager first misses a node, which has to be before the clock moves.
        manager.core
                .fabric()
                .view()
                .nodes()
                .forEach(node -> manager.core.presence().silentSince(node.id()));

        CompletableFuture<Reply> second = CompletableFuture.supplyAsync(() -> {
            try {
                return join(LoneManager.request(text, Role.PEER, "web-1", KeyPairs.generateP256()));
            } catch (Exception e) {
                throw new CompletionException(e);
            }
        });
        // The new node waits as long as its predecessor may live; others do not wait.
        manager.join("web-2");
        assertFalse(second.isDone());
        manager.clock.advance(PresenceTracker.OFFLINE_AFTER);
        assertEquals(200, second.get(10, TimeUnit.SECONDS).status());
        assertEquals(
                1,
                manager.core.fabric().view().nodes().stream()
                        .filter(node -> node.name().text().equals("web-1"))
                        .count());
    }

    @Test
    void sameRequestAgainIsTheSameNodeAndTakesNoSecondUse() throws Exception {
        TokenIssuer.IssuedToken token = manager.token(Role.PEER, 5);
        JoinRequest request = request(token.text(), Role.PEER);

        JoinResponse first = Json.mapper().readValue(join(request).body(), JoinResponse.class);
        JoinResponse second = Json.mapper().readValue(join(request).body(), JoinResponse.class);

        assertEquals(first.node().id(), second.node().id());
        assertEquals(1, used(token));
    }

    @Test
    void oneUseAdmitsOneOfManyThatRace() throws Exception {
        TokenIssuer.IssuedToken token = manager.token(Role.PEER, 1);
        ExecutorService clients = Executors.newFixedThreadPool(8);
        List<Future<Reply>> replies = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            replies.add(clients.submit(() -> join(request(token.text(), Role.PEER))));
        }
        List<String> refusals = new ArrayList<>();
        for (Future<Reply> reply : replies) {
            if (reply.get().status() != 200) {
                refusals.add(reply.get().slug());
            }
        }
        clients.shutdownNow();

        assertEquals(15, refusals.size());
        assertTrue(refusals.stream().allMatch("token-used-up"::equals));
        assertEquals(1, used(token));
    }

    /** Somebody with a token that admits nobody must not push everything else out of the audit chain. */
    @Test
    void refusalsOfOneTokenBeyondThoseThatAreNamedAreCountedAndRepeatsStillAnswered() throws Exception {
        TokenIssuer.IssuedToken token = manager.token(Role.PEER, 1);
        KeyPair pair = KeyPairs.generateP256();
        JoinRequest winner = LoneManager.request(token.text(), Role.PEER, null, pair);
        Reply admitted = join(winner);
        assertEquals(200, admitted.status());
        int beyond = 20;
        Client nobody = manager.nobody();
        for (int i = 0; i < RejectionAggregator.MAX_AUDITED_PER_TOKEN + beyond; i++) {
            JoinRequest loser = LoneManager.request(token.text(), Role.PEER, null, pair);
            assertEquals("token-used-up", nobody.ask("POST", "/v1/join", loser).slug());
        }

        assertEquals(
                RejectionAggregator.MAX_AUDITED_PER_TOKEN,
                audited("join-node", "token-used-up").size(),
                "named at once");
        manager.core.refusals().flush(manager.core.fabric(), "test");
        await().untilAsserted(() -> assertEquals(
                List.of("refused " + beyond + " times: token-used-up"),
                audited("record-refusal", "accepted").stream()
                        .map(AuditEntry::detail)
                        .filter(detail -> detail.endsWith("token-used-up"))
                        .toList()));
        Reply again = join(winner);
        assertEquals(200, again.status(), "a repeat is no use");
        assertEquals(admitted.json().path("node"), again.json().path("node"));
        assertEquals(
                200,
                join(request(manager.token(Role.PEER, 1).text(), Role.PEER)).status(),
                "nor is another's");
    }

    private List<AuditEntry> audited(String action, String outcome) {
        FabricView view = manager.core.fabric().view();
        return Stream.concat(view.audit().stream(), view.routineAudit().stream())
                .filter(entry ->
                        entry.action().equals(action) && entry.outcome().equals(outcome))
                .toList();
    }

    private int used(TokenIssuer.IssuedToken token) {
        return manager.core
                .fabric()
                .view()
                .token(token.token().id())
                .orElseThrow()
                .used();
    }

    private void assertRefused(String slug, int status, JoinRequest request) throws Exception {
        FabricView before = manager.core.fabric().view();
        Reply reply = join(request);
        FabricView after = manager.core.fabric().view();

        assertEquals(slug, reply.slug());
        assertEquals(status, reply.status());
        assertEquals(before.nodes(), after.nodes());
        assertEquals(List.copyOf(before.tokens()), List.copyOf(after.tokens()));
    }

    @Test
    void nonsenseIsNoToken() throws Exception {
        assertRefused("token-malformed", 403, request("nonsense", Role.PEER));
    }

    @Test
    void alteredTokenIsRefused() throws Exception {
        String token = manager.token(Role.PEER, 1).text();
        int middle = token.lastIndexOf('.') + 10;
        char other = token.charAt(middle) == 'A' ? 'B' : 'A';
        String altered = token.substring(0, middle) + other + token.substring(middle + 1);

        assertRefused("token-malformed", 403, request(altered, Role.PEER));
    }

    @Test
    void tokenOfAnotherClusterIsRefused() throws Exception {
        try (LoneManager other = LoneManager.start()) {
            assertRefused(
                    "token-wrong-cluster",
                    403,
                    request(other.token(Role.PEER, 1).text(), Role.PEER));
        }
    }

    @Test
    void expiredTokenIsRefused() throws Exception {
        String token = manager.token(Role.PEER, 1).text();
        manager.clock.advance(Duration.ofHours(2));

        assertRefused("token-expired", 403, request(token, Role.PEER));
    }

    @Test
    void revokedTokenIsRefused() throws Exception {
        TokenIssuer.IssuedToken token = manager.token(Role.PEER, 1);
        manager.submit(new RevokeToken(token.token().id(), false));

        assertRefused("token-revoked", 403, request(token.text(), Role.PEER));
    }

    @Test
    void usedUpTokenIsRefused() throws Exception {
        TokenIssuer.IssuedToken token = manager.token(Role.PEER, 1);
        assertEquals(200, join(request(token.text(), Role.PEER)).status());

        assertRefused("token-used-up", 403, request(token.text(), Role.PEER));
    }

    @Test
    void tokenForPeersAdmitsNoManager() throws Exception {
        assertRefused(
                "token-wrong-role", 403, request(manager.token(Role.PEER, 1).text(), Role.MGMT));
    }

    @Test
    void takenNameIsRefused() throws Exception {
        manager.join("twin");
        KeyPair tls = KeyPairs.generateP256();

        assertRefused(
                "name-taken",
                409,
                LoneManager.request(manager.token(Role.PEER, 1).text(), Role.PEER, "twin", tls));
    }

    @Test
    void unknownFieldIsRefusedByName() throws Exception {
        String whole = Json.mapper()
                .writeValueAsString(LoneManager.request(
                        manager.token(Role.PEER, 1).text(), Role.PEER, "new", KeyPairs.generateP256()));

        Reply reply = manager.nobody().ask("POST", "/v1/join", "{\"surprise\":1," + whole.substring(1));

        assertEquals(400, reply.status());
        assertEquals("unknown field 'surprise'", reply.json().path("detail").asString());
    }

    @Test
    void wrongValueIsRefusedByFieldAndReason() throws Exception {
        Reply reply = manager.nobody().ask("POST", "/v1/join", "{\"keys\":{\"main\":\"short\"}}");

        assertEquals(400, reply.status());
        String detail = reply.json().path("detail").asString();
        assertTrue(detail.startsWith("field 'keys.main': a public key is written in 44"), detail);
    }

    @Test
    void missingFieldsAreRefused() throws Exception {
        assertEquals("invalid", manager.nobody().ask("POST", "/v1/join", "{}").slug());
        assertEquals("invalid", manager.nobody().ask("POST", "/v1/join", "").slug());
        assertEquals(
                "invalid", manager.nobody().ask("POST", "/v1/join", "not json").slug());
    }
}
