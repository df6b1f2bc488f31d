package io.wgfabric.manager.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command.ApproveNode;
import io.wgfabric.api.Command.QuarantineNode;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.Command.RenewNode;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Role;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.wire.CertificateRequest;
import io.wgfabric.core.wire.CertificateResponse;
import java.io.IOException;
import java.io.InputStream;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

/** Tests node certificate expiry and renewal. */
class CertificateRenewalTest {
    private static final Duration LIFETIME = CertificateAuthority.NODE_CERT_LIFETIME;

    /**
     * Returns a client for a node. It ignores the expiry of the manager's certificate, which these tests also advance
     * past.
     */
    private static TestRestClient client(TestManager manager, KeyPair keyPair, X509Certificate certificate) {
        return new TestRestClient(manager.port(), tls(manager, keyPair, certificate), null);
    }

    private static SSLContext tls(TestManager manager, KeyPair keyPair, X509Certificate certificate) {
        return TlsContexts.context(
                keyPair.getPrivate(),
                certificate,
                manager.context.keyring().ca().certificate(),
                manager.trustIgnoringExpiry());
    }

    private static TestRestClient client(TestManager manager, TestManager.JoinedNode node) {
        return client(
                manager, node.keyPair(), Certificates.decode(node.joinResponse().certificate()));
    }

    private static String path(TestManager.JoinedNode node) {
        return "/v1/nodes/" + node.id() + "/certificate";
    }

    private static CertificateRequest request(KeyPair keyPair) {
        return new CertificateRequest(Certificates.createCsr(keyPair));
    }

    @Test
    void memberRenewsCertificateForSameKey() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("p1");
            manager.clock.advance(LIFETIME.dividedBy(2));
            TestResponse response = client(manager, node).send("POST", path(node), request(node.keyPair()));
            assertEquals(200, response.status(), response.body());

            X509Certificate renewedCertificate = Certificates.decode(Json.mapper()
                    .readValue(response.body(), CertificateResponse.class)
                    .certificate());
            manager.clock.advance(LIFETIME.dividedBy(2).plusMinutes(1));
            assertEquals(
                    new NodeIdentity(manager.context.keyring().cluster(), Role.PEER, node.id()),
                    NodeIdentity.of(renewedCertificate).orElseThrow());
            assertEquals(401, client(manager, node).send("GET", "/v1/netmap").status());
            assertEquals(
                    200,
                    client(manager, node.keyPair(), renewedCertificate)
                            .send("GET", "/v1/netmap")
                            .status());
        }
    }

    @Test
    void expiredCertificateAllowsOnlyRenewalWithinGracePeriod() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("p1");
            manager.clock.advance(LIFETIME.plusMinutes(1));
            TestRestClient expiredClient = client(manager, node);
            for (String route : new String[] {"/v1/netmap", "/v1/status", "/v1/watch", "/v1/nodes/" + node.id()}) {
                TestResponse response = expiredClient.send("GET", route);
                assertEquals(401, response.status(), route);
                assertTrue(response.body().contains("certificate-expired"), response.body());
                assertTrue(response.body().contains("expired at"), response.body());
            }
            assertEquals(
                    200,
                    expiredClient
                            .send("POST", path(node), request(node.keyPair()))
                            .status());

            manager.clock.advance(CertificateRenewalPolicy.GRACE_PERIOD);
            TestResponse late = expiredClient.send("POST", path(node), request(node.keyPair()));
            assertEquals(401, late.status(), late.body());
            assertTrue(late.body().contains("too long ago"), late.body());
            assertTrue(late.body().contains("fabric node readmit p1"), late.body());

            manager.submit(new RenewNode(node.id()));
            assertEquals(
                    200,
                    expiredClient
                            .send("POST", path(node), request(node.keyPair()))
                            .status());
            manager.clock.advance(CertificateRenewalPolicy.GRACE_PERIOD.plusMinutes(1));
            assertEquals(
                    401,
                    expiredClient
                            .send("POST", path(node), request(node.keyPair()))
                            .status());
        }
    }

    @Test
    void pendingNodeCanRenewAndBeApproved() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.joinPending("p1");
            TestManager.JoinedNode other = manager.joinPending("p2");
            assertEquals(
                    403,
                    client(manager, node)
                            .send("POST", path(other), request(node.keyPair()))
                            .status());
            assertEquals(
                    200,
                    client(manager, node)
                            .send("POST", path(node), request(node.keyPair()))
                            .status());

            manager.clock.advance(LIFETIME.plusMinutes(1));
            TestRestClient expiredClient = client(manager, node);
            assertEquals(
                    "certificate-expired",
                    expiredClient.send("GET", "/v1/watch").slug());
            TestResponse response = expiredClient.send("POST", path(node), request(node.keyPair()));
            assertEquals(200, response.status(), response.body());
            X509Certificate renewedCertificate = Certificates.decode(Json.mapper()
                    .readValue(response.body(), CertificateResponse.class)
                    .certificate());
            TestRestClient renewed = client(manager, node.keyPair(), renewedCertificate);
            assertEquals("node-pending", renewed.send("GET", "/v1/netmap").slug());
            manager.submit(new ApproveNode(node.id()));
            assertEquals(200, renewed.send("GET", "/v1/netmap").status());
        }
    }

    @Test
    void rejectsRenewalForOtherNodeOrKey() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("p1");
            TestManager.JoinedNode other = manager.join("p2");

            assertEquals(
                    403,
                    client(manager, node)
                            .send("POST", path(other), request(node.keyPair()))
                            .status());
            assertEquals(
                    400,
                    client(manager, node)
                            .send("POST", path(node), request(other.keyPair()))
                            .status());
            assertEquals(
                    400,
                    client(manager, node)
                            .send("POST", path(node), new CertificateRequest(Bytes.of(new byte[100])))
                            .status());
        }
    }

    @Test
    void quarantinedOrRemovedNodeCannotRenew() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("p1");
            manager.submit(new QuarantineNode(node.id(), "lost"));
            for (Duration elapsed : new Duration[] {Duration.ZERO, LIFETIME.plusMinutes(1)}) {
                manager.clock.advance(elapsed);
                TestResponse response = client(manager, node).send("POST", path(node), request(node.keyPair()));
                assertEquals(403, response.status(), response.body());
                assertTrue(response.body().contains("node-quarantined"), response.body());
            }
            manager.submit(new RemoveNode(node.id(), "gone"));
            TestResponse response = client(manager, node).send("POST", path(node), request(node.keyPair()));
            assertEquals(403, response.status(), response.body());
            assertTrue(response.body().contains("node-removed"), response.body());
        }
    }

    @Test
    void reportsCertificateFromForeignCa() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("p1");
            ClusterId cluster = manager.context.keyring().cluster();
            CertificateAuthority foreignCa =
                    CertificateAuthority.create(cluster, KeyPairs.generateP256(), manager.clock.instant());
            KeyPair keyPair = KeyPairs.generateP256();
            X509Certificate forged = foreignCa.issueNode(
                    keyPair.getPublic(), new NodeIdentity(cluster, Role.PEER, node.id()), manager.clock.instant());
            SSLContext tls = TlsContexts.context(
                    keyPair.getPrivate(), forged, foreignCa.certificate(), manager.trustIgnoringExpiry());

            for (String route : new String[] {"GET /v1/netmap", "POST " + path(node)}) {
                String[] parts = route.split(" ", 2);
                TestResponse response =
                        new TestRestClient(manager.port(), tls, null).send(parts[0], parts[1], request(keyPair));
                assertEquals(401, response.status(), response.body());
                assertTrue(response.body().contains("not issued by this cluster's CA"), response.body());
            }
        }
    }

    @Test
    void notYetValidCertificateAllowsOnlyRenewal() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("p1");
            KeyPair keyPair = KeyPairs.generateP256();
            Instant tomorrow = manager.clock.instant().plus(Duration.ofDays(1));
            X509Certificate notYetValid = manager.context
                    .keyring()
                    .ca()
                    .issueNode(
                            keyPair.getPublic(),
                            new NodeIdentity(manager.context.keyring().cluster(), Role.PEER, node.id()),
                            tomorrow);
            TestResponse response = client(manager, keyPair, notYetValid).send("GET", "/v1/netmap");
            assertEquals(401, response.status());
            assertTrue(response.body().contains("is not valid until "), response.body());
            assertEquals("certificate-expired", response.slug(), "older agents renew when they see this problem type");
            TestResponse renewal = client(manager, keyPair, notYetValid).send("POST", path(node), request(keyPair));
            assertEquals(200, renewal.status(), renewal.body());
            X509Certificate renewedCertificate = Certificates.decode(Json.mapper()
                    .readValue(renewal.body(), CertificateResponse.class)
                    .certificate());
            assertEquals(
                    200,
                    client(manager, keyPair, renewedCertificate)
                            .send("GET", "/v1/netmap")
                            .status());
        }
    }

    @Test
    void watchStreamEndsWhenCertificateExpires() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestManager.JoinedNode node = manager.join("p1");
            try (InputStream stream = client(manager, node).openStream("/v1/watch")) {
                assertTrue(stream.read() >= 0);
                manager.clock.advance(LIFETIME.plusMinutes(1));
                await().atMost(Duration.ofSeconds(20)).until(() -> hasEnded(stream));
            }
        }
    }

    private static boolean hasEnded(InputStream stream) {
        try {
            return stream.read(new byte[1 << 16]) < 0;
        } catch (IOException e) {
            return true;
        }
    }

    @Test
    void renewalIsDueInSecondHalfOfLifetime() {
        ClusterId cluster = ClusterId.of(1);
        Instant now = Instant.parse("2026-01-01T00:00:00Z");
        CertificateAuthority ca = CertificateAuthority.create(cluster, KeyPairs.generateP256(), now);
        KeyPair keyPair = KeyPairs.generateP256();
        Set<Instant> dueTimes = new HashSet<>();
        for (int i = 0; i < 20; i++) {
            X509Certificate certificate =
                    ca.issueNode(keyPair.getPublic(), new NodeIdentity(cluster, Role.PEER, NodeId.of(i)), now);
            Instant due = CertificateRenewalPolicy.dueAt(certificate);
            assertTrue(!due.isBefore(now.plus(LIFETIME.dividedBy(2))), due.toString());
            assertTrue(!due.isAfter(now.plus(LIFETIME.multipliedBy(2).dividedBy(3))), due.toString());
            dueTimes.add(due);
        }
        assertTrue(dueTimes.size() > 15, "renewal times should be spread out: " + dueTimes);
    }
}
