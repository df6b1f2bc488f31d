package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Operator.AccessLevel;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.manager.RateLimiter;
import io.wgfabric.core.manager.RejectionAggregator;
import java.security.KeyPair;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the limits for callers without a credential, and those for changes by nodes and operators. */
class RateLimitTest {

    @Test
    void manyRefusedRequestsAreToldWhenToComeBackAndCredentialsStillCount() throws Exception {
        try (LoneManager manager = LoneManager.start(5)) {
            Client nobody = manager.nobody();
            for (int i = 0; i < 5; i++) {
                assertEquals(401, nobody.ask("GET", "/v1/nodes").status());
            }
            Reply reply = nobody.ask("GET", "/v1/nodes");

            assertEquals("rate-limited", reply.slug(), reply.body());
            assertEquals(RestService.RETRY_AFTER, reply.retryAfter());
            assertEquals(200, manager.operator().ask("GET", "/v1/nodes").status());
            assertTrue(manager.operator()
                    .ask("GET", "/metrics")
                    .body()
                    .contains("fabric_refusals_total{reason=\"rate-limited\"}"));
        }
    }

    @Test
    void whoHasATokenJoinsAndProbesAreAnsweredWhateverNeighboursAskFor() throws Exception {
        try (LoneManager manager = LoneManager.start(3)) {
            Client neighbour = manager.nobody();
            for (int i = 0; i < 4; i++) {
                neighbour.ask("GET", "/v1/nodes");
            }
            assertEquals(429, neighbour.ask("GET", "/v1/nodes").status());
            KeyPair pair = KeyPairs.generateP256();

            assertEquals(
                    429,
                    neighbour
                            .ask("POST", "/v1/join", LoneManager.request("guessed", Role.PEER, null, pair))
                            .status());
            assertEquals(429, neighbour.ask("POST", "/v1/join", "{}").status());
            String token = manager.token(Role.PEER, 1).text();
            assertEquals(
                    200,
                    manager.nobody()
                            .ask("POST", "/v1/join", LoneManager.request(token, Role.PEER, null, pair))
                            .status());
            assertEquals(200, manager.nobody().ask("GET", "/healthz").status());
        }
    }

    /** Each change is limited, since all other nodes are told of it and it takes a place in the audit chain. */
    @Test
    void nodeMovesOnlySoOften_andToSayAgainWhereItIsCostsNothing() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("restless");
            Client client = manager.as(node);
            String path = "/v1/nodes/" + node.id() + "/reach";
            for (int i = 0; i < 2 * NodeRoutes.CHANGES; i++) {
                assertEquals(200, client.ask("PUT", path, reach(1)).status());
            }
            int port = 2;
            Reply reply = client.ask("PUT", path, reach(port));
            while (reply.status() == 200 && port < 3 * NodeRoutes.CHANGES) {
                port++;
                reply = client.ask("PUT", path, reach(port));
            }

            assertEquals("rate-limited", reply.slug(), reply.body());
            assertTrue(reply.body().contains("changes too often"), reply.body());
            assertTrue(port > NodeRoutes.CHANGES, "refused already at " + port);
            assertEquals(200, client.ask("PUT", path, reach(port - 1)).status());
        }
    }

    private static String reach(int port) {
        return "{\"endpoints\":{\"addresses\":[\"192.0.2.9\"],\"mainPort\":" + port + ",\"sparePort\":51821}}";
    }

    /** Ten thousand new tokens would push the decisions of others out of the audit chain. */
    @Test
    void operatorChangesOnlySoMuch_andAnAdminWhatHeLikes() {
        ClusterId cluster = ClusterId.of(1);
        CertificateAuthority authority = CertificateAuthority.create(cluster, KeyPairs.generateP256(), Instant.now());
        TrustBundle believed = TrustBundle.of(authority.certificate());
        InstantSource clock = InstantSource.system();
        try (EmbeddedFabric embedded = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.0.0.0/24")))) {
            Doorkeeper door = new Doorkeeper(
                    embedded.fabric(),
                    new ClusterTrustManager(() -> believed, cluster, identity -> true, clock),
                    new RejectionAggregator(),
                    new RateLimiter(() -> 0, 1, 1),
                    new Sessions(clock),
                    new People(embedded.fabric(), clock),
                    clock);
            for (int i = 0; i < Doorkeeper.CHANGES_OF_OPERATOR; i++) {
                door.spendChange(caller(1, AccessLevel.OPERATOR));
                door.spendChange(caller(2, AccessLevel.ADMIN));
            }
            assertThrows(ProblemException.class, () -> door.spendChange(caller(1, AccessLevel.OPERATOR)));
            door.spendChange(caller(2, AccessLevel.ADMIN));
            door.spendChange(caller(3, AccessLevel.OPERATOR));
        }
    }

    private static Caller caller(int number, AccessLevel access) {
        return new Caller.Credentialed(
                new Operator(OperatorId.of(number), "o" + number, access, Bytes.of(new byte[32])), "127.0.0.1");
    }

    @Test
    void crowdThatJoinsFromOneAddressIsNotHeldUp() throws Exception {
        try (LoneManager manager = LoneManager.start(3)) {
            String token = manager.token(Role.PEER, 0).text();
            Client nobody = manager.nobody();
            KeyPair pair = KeyPairs.generateP256();
            for (int i = 0; i < 10; i++) {
                assertEquals(
                        200,
                        nobody.ask("POST", "/v1/join", LoneManager.request(token, Role.PEER, null, pair))
                                .status());
            }
        }
    }
}
