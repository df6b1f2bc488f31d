package io.wgfabric.javalin.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.ProvisionalCertificate;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.io.InputStream;
import java.security.KeyPair;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the means by which nodes avoid TLS handshakes. */
@Tag("slow")
class TlsHandshakeTest {
    private final TestManager manager = TestManager.start(RestServer.FRONTEND);
    private final List<String> address = List.of("127.0.0.1:" + manager.port());

    @AfterEach
    void stop() {
        manager.close();
    }

    /** Joins a node. The resulting client can use no other connection. */
    private ControlPlaneClient join(KeyPair connectionKeys, KeyPair nodeKeys) {
        var client = new ControlPlaneClient(
                TlsContexts.context(ProvisionalCertificate.keyManager(connectionKeys), manager.trust()), address, null);
        JoinRequest request =
                TestManager.joinRequest(manager.issueToken(NodeRole.PEER, 1).text(), NodeRole.PEER, "web-1", nodeKeys);
        JoinResponse response = client.call("POST", "/v1/join", request, JoinResponse.class);
        assertUnauthenticated(client);
        client.continueAs(Certificates.decode(response.certificate()), () -> {
            throw new AssertionError("the client should not connect again");
        });
        return client;
    }

    private static void assertUnauthenticated(ControlPlaneClient client) {
        assertEquals(
                401,
                assertThrows(ControlPlaneException.class, () -> client.call("GET", "/v1/netmap", null, String.class))
                        .status());
    }

    @Test
    void nodeWatchesOnTheConnectionOfItsJoin() throws Exception {
        KeyPair keys = KeyPairs.generateP256();
        try (ControlPlaneClient client = join(keys, keys);
                InputStream stream = client.openStream("/v1/watch")) {
            assertEquals('{', stream.read());
            // The second handshake is the operator's.
            assertTrue(manager.operatorClient()
                    .send("GET", "/metrics")
                    .body()
                    .contains("fabric_tls_handshakes_total{outcome=\"admitted\"} 2.0"));
        }
    }

    @Test
    void certificateInHeaderIsUselessWithoutItsKey() {
        try (ControlPlaneClient client = join(KeyPairs.generateP256(), KeyPairs.generateP256())) {
            assertUnauthenticated(client);
        }
    }

    @Test
    void nodeResumesItsSession() throws Exception {
        AtomicInteger verifications = new AtomicInteger();
        var trust = new ClusterTrustManager(
                manager.context.keyring()::trustBundle,
                manager.context.keyring().cluster(),
                server -> verifications.incrementAndGet() > 0,
                manager.clock);
        try (var client = new ControlPlaneClient(manager.tlsWithTrust(manager.join("web-1"), trust), address, null)) {
            for (int i = 0; i < 3; i++) {
                client.call("GET", "/v1/netmap", null, Void.class);
                client.reconnect();
            }
        }
        assertEquals(1, verifications.get());
    }
}
