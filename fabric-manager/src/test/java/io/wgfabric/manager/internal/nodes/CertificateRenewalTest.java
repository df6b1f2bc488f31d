package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenewNode;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.CertificateRenewalPolicy;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.wire.CertificateRequest;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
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

class CertificateRenewalTest extends ManagerTestBase {
    private static final Duration LIFETIME = CertificateAuthority.NODE_CERT_LIFETIME;

    /**
     * Returns a REST client that authenticates as a node. It accepts an expired manager certificate, because these
     * tests advance the clock.
     */
    private TestRestClient client(KeyPair keyPair, X509Certificate certificate) {
        X509Certificate ca = manager.context.keyring().ca().certificate();
        SSLContext tls = TlsContexts.context(keyPair.getPrivate(), certificate, ca, manager.trustIgnoringExpiry());
        return new TestRestClient(manager.port(), tls, null);
    }

    private TestRestClient client(TestManager.JoinedNode node) {
        return client(node.keyPair(), Certificates.decode(node.joinResponse().certificate()));
    }

    private static String path(TestManager.JoinedNode node) {
        return "/v1/nodes/" + node.id() + "/certificate";
    }

    private static TestResponse renew(TestRestClient client, TestManager.JoinedNode node, KeyPair key)
            throws Exception {
        return client.send("POST", path(node), new CertificateRequest(Certificates.createCsr(key)));
    }

    private static X509Certificate certificateIn(TestResponse response) {
        CertificateResponse body = Json.mapper().readValue(response.body(), CertificateResponse.class);
        return Certificates.decode(body.certificate());
    }

    @Test
    void memberRenewsCertificateForSameKey() throws Exception {
        TestManager.JoinedNode node = manager.join("p1");
        manager.clock.advance(LIFETIME.dividedBy(2));
        TestResponse response = renew(client(node), node, node.keyPair());
        assertStatus(200, response);

        X509Certificate renewedCertificate = certificateIn(response);
        manager.clock.advance(LIFETIME.dividedBy(2).plusMinutes(1));
        assertEquals(
                new NodeIdentity(manager.context.keyring().cluster(), NodeRole.PEER, node.id()),
                NodeIdentity.of(renewedCertificate).orElseThrow());
        assertStatus(401, client(node).send("GET", "/v1/netmap"));
        assertStatus(200, client(node.keyPair(), renewedCertificate).send("GET", "/v1/netmap"));
    }

    @Test
    void expiredCertificateAllowsOnlyRenewalWithinGracePeriod() throws Exception {
        TestManager.JoinedNode node = manager.join("p1");
        manager.clock.advance(LIFETIME.plusMinutes(1));
        TestRestClient expiredClient = client(node);
        for (String route : new String[] {"/v1/netmap", "/v1/status", "/v1/watch", "/v1/nodes/" + node.id()}) {
            TestResponse response = expiredClient.send("GET", route);
            assertEquals(401, response.status(), route);
            assertTrue(response.body().contains("certificate-expired"), response.body());
            assertTrue(response.body().contains("expired at"), response.body());
        }
        assertStatus(200, renew(expiredClient, node, node.keyPair()));

        manager.clock.advance(CertificateRenewalPolicy.GRACE_PERIOD);
        TestResponse late = renew(expiredClient, node, node.keyPair());
        assertStatus(401, late);
        assertTrue(late.body().contains("too long ago"), late.body());
        assertEquals("readmit-node", late.json().at("/remedy/action").asString());
        assertEquals("p1", late.json().at("/remedy/arguments/node").asString());

        manager.submit(new RenewNode(node.id()));
        assertStatus(200, renew(expiredClient, node, node.keyPair()));
        manager.clock.advance(CertificateRenewalPolicy.GRACE_PERIOD.plusMinutes(1));
        assertStatus(401, renew(expiredClient, node, node.keyPair()));
    }

    @Test
    void pendingNodeCanRenewAndBeApproved() throws Exception {
        TestManager.JoinedNode node = manager.joinPending("p1");
        TestManager.JoinedNode other = manager.joinPending("p2");
        assertStatus(403, renew(client(node), other, node.keyPair()));
        assertStatus(200, renew(client(node), node, node.keyPair()));

        manager.clock.advance(LIFETIME.plusMinutes(1));
        TestRestClient expiredClient = client(node);
        assertProblem("certificate-expired", expiredClient.send("GET", "/v1/watch"));
        TestResponse response = renew(expiredClient, node, node.keyPair());
        assertStatus(200, response);
        X509Certificate renewedCertificate = certificateIn(response);
        TestRestClient renewed = client(node.keyPair(), renewedCertificate);
        assertProblem("node-pending", renewed.send("GET", "/v1/netmap"));
        manager.submit(new ApproveNode(node.id()));
        assertStatus(200, renewed.send("GET", "/v1/netmap"));
    }

    @Test
    void rejectsRenewalForOtherNodeOrKey() throws Exception {
        TestManager.JoinedNode node = manager.join("p1");
        TestManager.JoinedNode other = manager.join("p2");

        assertStatus(403, renew(client(node), other, node.keyPair()));
        assertStatus(400, renew(client(node), node, other.keyPair()));
        assertStatus(400, client(node).send("POST", path(node), new CertificateRequest(Bytes.of(new byte[100]))));
    }

    @Test
    void quarantinedOrRemovedNodeCannotRenew() throws Exception {
        TestManager.JoinedNode node = manager.join("p1");
        manager.submit(new QuarantineNode(node.id(), "lost"));
        for (Duration elapsed : new Duration[] {Duration.ZERO, LIFETIME.plusMinutes(1)}) {
            manager.clock.advance(elapsed);
            TestResponse response = renew(client(node), node, node.keyPair());
            assertStatus(403, response);
            assertTrue(response.body().contains("node-quarantined"), response.body());
        }
        manager.submit(new RemoveNode(node.id(), "gone"));
        TestResponse response = renew(client(node), node, node.keyPair());
        assertStatus(403, response);
        assertTrue(response.body().contains("node-removed"), response.body());
    }

    @Test
    void reportsCertificateFromForeignCa() throws Exception {
        TestManager.JoinedNode node = manager.join("p1");
        ClusterId cluster = manager.context.keyring().cluster();
        CertificateAuthority foreignCa =
                CertificateAuthority.create(cluster, KeyPairs.generateP256(), manager.clock.instant());
        KeyPair keyPair = KeyPairs.generateP256();
        X509Certificate forged = foreignCa.issueNode(
                keyPair.getPublic(), new NodeIdentity(cluster, NodeRole.PEER, node.id()), manager.clock.instant());
        SSLContext tls = TlsContexts.context(
                keyPair.getPrivate(), forged, foreignCa.certificate(), manager.trustIgnoringExpiry());

        for (String route : new String[] {"GET /v1/netmap", "POST " + path(node)}) {
            String[] parts = route.split(" ", 2);
            TestRestClient client = new TestRestClient(manager.port(), tls, null);
            TestResponse response =
                    client.send(parts[0], parts[1], new CertificateRequest(Certificates.createCsr(keyPair)));
            assertStatus(401, response);
            assertTrue(response.body().contains("not issued by this cluster's CA"), response.body());
        }
    }

    @Test
    void notYetValidCertificateAllowsOnlyRenewal() throws Exception {
        TestManager.JoinedNode node = manager.join("p1");
        KeyPair keyPair = KeyPairs.generateP256();
        Instant tomorrow = manager.clock.instant().plus(Duration.ofDays(1));
        NodeIdentity identity = new NodeIdentity(manager.context.keyring().cluster(), NodeRole.PEER, node.id());
        X509Certificate notYetValid = manager.context.keyring().ca().issueNode(keyPair.getPublic(), identity, tomorrow);
        TestResponse response = client(keyPair, notYetValid).send("GET", "/v1/netmap");
        assertStatus(401, response);
        assertTrue(response.body().contains("is not valid until "), response.body());
        assertEquals("certificate-expired", response.slug(), "agents renew when they see this problem type");
        TestResponse renewal = renew(client(keyPair, notYetValid), node, keyPair);
        assertStatus(200, renewal);
        X509Certificate renewedCertificate = certificateIn(renewal);
        assertStatus(200, client(keyPair, renewedCertificate).send("GET", "/v1/netmap"));
    }

    @Test
    void watchStreamEndsWhenCertificateExpires() throws Exception {
        TestManager.JoinedNode node = manager.join("p1");
        try (InputStream stream = client(node).openStream("/v1/watch")) {
            assertTrue(stream.read() >= 0);
            manager.clock.advance(LIFETIME.plusMinutes(1));
            await().atMost(Duration.ofSeconds(20)).until(() -> hasEnded(stream));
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
                    ca.issueNode(keyPair.getPublic(), new NodeIdentity(cluster, NodeRole.PEER, NodeId.of(i)), now);
            Instant due = CertificateRenewalPolicy.dueAt(certificate);
            assertTrue(!due.isBefore(now.plus(LIFETIME.dividedBy(2))), due.toString());
            assertTrue(!due.isAfter(now.plus(LIFETIME.multipliedBy(2).dividedBy(3))), due.toString());
            dueTimes.add(due);
        }
        assertTrue(dueTimes.size() > 15, "renewal times should be spread out: " + dueTimes);
    }
}
