package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.core.internal.audit.RejectedRequestAuditor;
import io.wgfabric.core.internal.identity.IdentityProviderStore;
import io.wgfabric.manager.internal.identity.AuthFilter;
import io.wgfabric.manager.internal.identity.OidcAuthenticator;
import io.wgfabric.manager.internal.identity.WebUiSessionStore;
import io.wgfabric.manager.internal.nodes.NodeUpdater;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.ratelimit.RateLimiter;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.security.KeyPair;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

/** Tests the rate limits for anonymous requests and for writes by nodes and operators. */
class RateLimitTest {

    @Test
    void throttlesAnonymousButNotAuthenticatedRequests() throws Exception {
        try (TestManager manager = TestManager.start(5)) {
            TestRestClient anonymous = manager.anonymousClient();
            for (int i = 0; i < 5; i++) {
                assertStatus(401, anonymous.send("GET", "/v1/nodes"));
            }
            TestResponse response = anonymous.send("GET", "/v1/nodes");

            assertProblem("rate-limited", response);
            assertEquals(ProblemDetails.RETRY_AFTER, response.retryAfter());
            assertStatus(200, manager.operatorClient().send("GET", "/v1/nodes"));
            String metrics = manager.operatorClient().send("GET", "/metrics").body();
            assertTrue(metrics.contains("fabric_http_rejections_total{reason=\"rate-limited\"}"));
        }
    }

    @Test
    void validJoinsAndHealthChecksBypassAddressLimit() throws Exception {
        try (TestManager manager = TestManager.start(3)) {
            TestRestClient sameAddress = manager.anonymousClient();
            for (int i = 0; i < 4; i++) {
                sameAddress.send("GET", "/v1/nodes");
            }
            assertStatus(429, sameAddress.send("GET", "/v1/nodes"));
            KeyPair keyPair = KeyPairs.generateP256();

            JoinRequest guessed = TestManager.joinRequest("guessed", NodeRole.PEER, null, keyPair);
            assertStatus(429, sameAddress.send("POST", "/v1/join", guessed));
            assertStatus(429, sameAddress.send("POST", "/v1/join", "{}"));
            String token = manager.issueToken(NodeRole.PEER, 1).text();
            JoinRequest valid = TestManager.joinRequest(token, NodeRole.PEER, null, keyPair);
            assertStatus(200, manager.anonymousClient().send("POST", "/v1/join", valid));
            assertStatus(200, manager.anonymousClient().send("GET", "/healthz"));
        }
    }

    /** Tests that endpoint updates are rate-limited. Each one goes to all other nodes and adds an audit entry. */
    @Test
    void throttlesEndpointUpdatesExceptNoOps() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("restless");
            TestRestClient client = manager.clientFor(node);
            String path = "/v1/nodes/" + node.id() + "/endpoints";
            for (int i = 0; i < 2 * NodeUpdater.UPDATE_BURST; i++) {
                assertStatus(200, client.send("PUT", path, endpointsBody(1)));
            }
            int port = 2;
            TestResponse response = client.send("PUT", path, endpointsBody(port));
            while (response.status() == 200 && port < 3 * NodeUpdater.UPDATE_BURST) {
                port++;
                response = client.send("PUT", path, endpointsBody(port));
            }

            assertProblem("rate-limited", response);
            assertTrue(response.body().contains("is updated too often"), response.body());
            assertTrue(port > NodeUpdater.UPDATE_BURST, "throttled too early, at update " + port);
            assertStatus(200, client.send("PUT", path, endpointsBody(port - 1)));
        }
    }

    private static String endpointsBody(int port) {
        return "{\"endpoints\":{\"addresses\":[\"192.0.2.9\"],\"mainPort\":" + port + ",\"sparePort\":51821}}";
    }

    /**
     * Verifies that writes by non-admins are rate-limited. Otherwise, they could push entries out of the audit log by
     * creating thousands of tokens.
     */
    @Test
    void throttlesOperatorWritesButNotAdminWrites() {
        ClusterId cluster = ClusterId.of(1);
        CertificateAuthority ca = CertificateAuthority.create(cluster, KeyPairs.generateP256(), Instant.now());
        TrustBundle trustedCas = TrustBundle.of(ca.certificate());
        InstantSource clock = InstantSource.system();
        try (TestManager server = TestManager.start()) {
            AuthFilter auth = new AuthFilter(
                    server.context.fabric(),
                    new ClusterTrustManager(() -> trustedCas, cluster, identity -> true, clock),
                    new RejectedRequestAuditor(),
                    new RateLimiter(() -> 0, 1, 1),
                    new WebUiSessionStore(clock),
                    new OidcAuthenticator(
                            server.context.fabric(),
                            new IdentityProviderStore(server.context.fabric(), server.context.keyring()),
                            new RateLimiter(() -> 0, 1, 1),
                            clock),
                    clock);
            for (int i = 0; i < AuthFilter.OPERATOR_WRITE_BURST; i++) {
                auth.rateLimitWrite(caller(1, OperatorRole.OPERATOR));
                auth.rateLimitWrite(caller(2, OperatorRole.ADMIN));
            }
            assertThrows(ProblemDetailsException.class, () -> auth.rateLimitWrite(caller(1, OperatorRole.OPERATOR)));
            auth.rateLimitWrite(caller(2, OperatorRole.ADMIN));
            auth.rateLimitWrite(caller(3, OperatorRole.OPERATOR));
        }
    }

    private static ApiCallerIdentity caller(int number, OperatorRole role) {
        return new ApiCallerIdentity.OperatorUser(
                new Operator(OperatorId.of(number), "o" + number, role, Bytes.of(new byte[32])), "127.0.0.1");
    }

    @Test
    void manyJoinsFromOneAddressAreNotThrottled() throws Exception {
        try (TestManager manager = TestManager.start(3)) {
            String token = manager.issueToken(NodeRole.PEER, 0).text();
            TestRestClient anonymous = manager.anonymousClient();
            KeyPair keyPair = KeyPairs.generateP256();
            for (int i = 0; i < 10; i++) {
                assertStatus(
                        200,
                        anonymous.send(
                                "POST", "/v1/join", TestManager.joinRequest(token, NodeRole.PEER, null, keyPair)));
            }
        }
    }
}
