package io.wgfabric.manager.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Command.ApproveNode;
import io.wgfabric.api.Command.QuarantineNode;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.Command.RenewNode;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Role;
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

/** Tests what a node can do with its certificate as that ages, and how it gets the next one. */
class CertificateTest {
    private static final Duration LIFE = CertificateAuthority.NODE_CERT_LIFETIME;

    /**
     * Returns a node's client for one manager. It accepts the manager's certificate at any time: that expires in these
     * tests too, but they do not test it.
     */
    private static Client client(LoneManager manager, KeyPair pair, X509Certificate certificate) {
        return new Client(manager.port(), tls(manager, pair, certificate), null);
    }

    private static SSLContext tls(LoneManager manager, KeyPair pair, X509Certificate certificate) {
        return TlsContexts.context(
                pair.getPrivate(), certificate, manager.core.keyring().ca().certificate(), manager.anyAge());
    }

    private static Client client(LoneManager manager, LoneManager.Joined node) {
        return client(manager, node.pair(), Certificates.decode(node.answer().certificate()));
    }

    private static String path(LoneManager.Joined node) {
        return "/v1/nodes/" + node.id() + "/certificate";
    }

    private static CertificateRequest request(KeyPair pair) {
        return new CertificateRequest(Certificates.createCsr(pair));
    }

    @Test
    void memberGetsTheNextCertificateForItsKey() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("p1");
            manager.clock.advance(LIFE.dividedBy(2));
            Reply reply = client(manager, node).ask("POST", path(node), request(node.pair()));
            assertEquals(200, reply.status(), reply.body());

            X509Certificate fresh = Certificates.decode(Json.mapper()
                    .readValue(reply.body(), CertificateResponse.class)
                    .certificate());
            manager.clock.advance(LIFE.dividedBy(2).plusMinutes(1));
            assertEquals(
                    new NodeIdentity(manager.core.keyring().cluster(), Role.PEER, node.id()),
                    NodeIdentity.of(fresh).orElseThrow());
            assertEquals(401, client(manager, node).ask("GET", "/v1/netmap").status());
            assertEquals(
                    200,
                    client(manager, node.pair(), fresh).ask("GET", "/v1/netmap").status());
        }
    }

    @Test
    void expiredCertificateIsGoodForTheNextOneAloneAndForAWhile() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("p1");
            manager.clock.advance(LIFE.plusMinutes(1));
            Client lapsed = client(manager, node);
            for (String route : new String[] {"/v1/netmap", "/v1/status", "/v1/watch", "/v1/nodes/" + node.id()}) {
                Reply reply = lapsed.ask("GET", route);
                assertEquals(401, reply.status(), route);
                assertTrue(reply.body().contains("certificate-expired"), reply.body());
                assertTrue(reply.body().contains("expired at"), reply.body());
            }
            assertEquals(
                    200, lapsed.ask("POST", path(node), request(node.pair())).status());

            manager.clock.advance(CertificateRenewalPolicy.GRACE_PERIOD);
            Reply late = lapsed.ask("POST", path(node), request(node.pair()));
            assertEquals(401, late.status(), late.body());
            assertTrue(late.body().contains("too long ago"), late.body());
            assertTrue(late.body().contains("fabric node renew p1"), late.body());

            manager.submit(new RenewNode(node.id()));
            assertEquals(
                    200, lapsed.ask("POST", path(node), request(node.pair())).status());
            manager.clock.advance(CertificateRenewalPolicy.GRACE_PERIOD.plusMinutes(1));
            assertEquals(
                    401, lapsed.ask("POST", path(node), request(node.pair())).status());
        }
    }

    @Test
    void whoWaitsForApprovalRenewsItsOwnAndIsLetInWithIt() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.joinPending("p1");
            LoneManager.Joined other = manager.joinPending("p2");
            assertEquals(
                    403,
                    client(manager, node)
                            .ask("POST", path(other), request(node.pair()))
                            .status());
            assertEquals(
                    200,
                    client(manager, node)
                            .ask("POST", path(node), request(node.pair()))
                            .status());

            manager.clock.advance(LIFE.plusMinutes(1));
            Client lapsed = client(manager, node);
            assertEquals("certificate-expired", lapsed.ask("GET", "/v1/watch").slug());
            Reply reply = lapsed.ask("POST", path(node), request(node.pair()));
            assertEquals(200, reply.status(), reply.body());
            X509Certificate fresh = Certificates.decode(Json.mapper()
                    .readValue(reply.body(), CertificateResponse.class)
                    .certificate());
            Client renewed = client(manager, node.pair(), fresh);
            assertEquals("node-pending", renewed.ask("GET", "/v1/netmap").slug());
            manager.submit(new ApproveNode(node.id()));
            assertEquals(200, renewed.ask("GET", "/v1/netmap").status());
        }
    }

    @Test
    void nodeRenewsItselfAloneAndItsKeyAlone() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("p1");
            LoneManager.Joined other = manager.join("p2");

            assertEquals(
                    403,
                    client(manager, node)
                            .ask("POST", path(other), request(node.pair()))
                            .status());
            assertEquals(
                    400,
                    client(manager, node)
                            .ask("POST", path(node), request(other.pair()))
                            .status());
            assertEquals(
                    400,
                    client(manager, node)
                            .ask("POST", path(node), new CertificateRequest(Bytes.of(new byte[100])))
                            .status());
        }
    }

    @Test
    void whoIsQuarantinedOrRemovedGetsNone() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("p1");
            manager.submit(new QuarantineNode(node.id(), "lost"));
            for (Duration later : new Duration[] {Duration.ZERO, LIFE.plusMinutes(1)}) {
                manager.clock.advance(later);
                Reply reply = client(manager, node).ask("POST", path(node), request(node.pair()));
                assertEquals(403, reply.status(), reply.body());
                assertTrue(reply.body().contains("node-quarantined"), reply.body());
            }
            manager.submit(new RemoveNode(node.id(), "gone"));
            Reply reply = client(manager, node).ask("POST", path(node), request(node.pair()));
            assertEquals(403, reply.status(), reply.body());
            assertTrue(reply.body().contains("node-removed"), reply.body());
        }
    }

    @Test
    void foreignAuthorityIsNamed() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("p1");
            ClusterId cluster = manager.core.keyring().cluster();
            CertificateAuthority foreign =
                    CertificateAuthority.create(cluster, KeyPairs.generateP256(), manager.clock.instant());
            KeyPair pair = KeyPairs.generateP256();
            X509Certificate forged = foreign.issueNode(
                    pair.getPublic(), new NodeIdentity(cluster, Role.PEER, node.id()), manager.clock.instant());
            SSLContext tls = TlsContexts.context(pair.getPrivate(), forged, foreign.certificate(), manager.anyAge());

            for (String route : new String[] {"GET /v1/netmap", "POST " + path(node)}) {
                String[] parts = route.split(" ", 2);
                Reply reply = new Client(manager.port(), tls, null).ask(parts[0], parts[1], request(pair));
                assertEquals(401, reply.status(), reply.body());
                assertTrue(reply.body().contains("not from this cluster's authority"), reply.body());
            }
        }
    }

    @Test
    void certificateOfTomorrowIsNamed_andIsGoodForTheNextOneAlone() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("p1");
            KeyPair pair = KeyPairs.generateP256();
            Instant tomorrow = manager.clock.instant().plus(Duration.ofDays(1));
            X509Certificate early = manager.core
                    .keyring()
                    .ca()
                    .issueNode(
                            pair.getPublic(),
                            new NodeIdentity(manager.core.keyring().cluster(), Role.PEER, node.id()),
                            tomorrow);
            Reply reply = client(manager, pair, early).ask("GET", "/v1/netmap");
            assertEquals(401, reply.status());
            assertTrue(reply.body().contains("is valid only from "), reply.body());
            assertEquals("certificate-expired", reply.slug(), "agents of before renew at that word");
            Reply next = client(manager, pair, early).ask("POST", path(node), request(pair));
            assertEquals(200, next.status(), next.body());
            X509Certificate fresh = Certificates.decode(Json.mapper()
                    .readValue(next.body(), CertificateResponse.class)
                    .certificate());
            assertEquals(
                    200, client(manager, pair, fresh).ask("GET", "/v1/netmap").status());
        }
    }

    @Test
    void streamEndsWithItsCertificate() throws Exception {
        try (LoneManager manager = LoneManager.start()) {
            LoneManager.Joined node = manager.join("p1");
            try (InputStream stream = client(manager, node).open("/v1/watch")) {
                assertTrue(stream.read() >= 0);
                manager.clock.advance(LIFE.plusMinutes(1));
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
    void renewalIsDueInTheSecondHalfOfTheLife() {
        ClusterId cluster = ClusterId.of(1);
        Instant now = Instant.parse("2026-01-01T00:00:00Z");
        CertificateAuthority authority = CertificateAuthority.create(cluster, KeyPairs.generateP256(), now);
        KeyPair pair = KeyPairs.generateP256();
        Set<Instant> dues = new HashSet<>();
        for (int i = 0; i < 20; i++) {
            X509Certificate certificate =
                    authority.issueNode(pair.getPublic(), new NodeIdentity(cluster, Role.PEER, NodeId.of(i)), now);
            Instant due = CertificateRenewalPolicy.dueAt(certificate);
            assertTrue(!due.isBefore(now.plus(LIFE.dividedBy(2))), due.toString());
            assertTrue(!due.isAfter(now.plus(LIFE.multipliedBy(2).dividedBy(3))), due.toString());
            dues.add(due);
        }
        assertTrue(dues.size() > 15, "they do not come back together: " + dues);
    }
}
