package io.wgfabric.manager.internal.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.crypto.CaCertificate;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that a certificate chain identifies a manager for as long as its CA is trusted. */
class CertificateNodeIdResolverTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);
    private static final NodeIdentity MANAGER = new NodeIdentity(CLUSTER, NodeRole.MGMT, NodeId.of(3));
    private static final Optional<String> MANAGER_ID = Optional.of(NodeId.of(3).text());

    private final Instant now = Instant.now();
    private final CertificateAuthority oldCa = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), now);
    private final KeyPair newCaKey = KeyPairs.generateP256();
    private final CertificateAuthority newCa = CertificateAuthority.create(CLUSTER, newCaKey, now);
    private TrustBundle trustBundle = TrustBundle.of(oldCa.certificate());
    private final CertificateNodeIdResolver identities = new CertificateNodeIdResolver(CLUSTER, () -> trustBundle);

    private X509Certificate[] chain(CertificateAuthority issuer, X509Certificate... caCertificates) {
        X509Certificate[] chain = new X509Certificate[caCertificates.length + 1];
        chain[0] = issuer.issueNode(KeyPairs.generateP256().getPublic(), MANAGER, now);
        System.arraycopy(caCertificates, 0, chain, 1, caCertificates.length);
        return chain;
    }

    private static CaCertificate bundleEntry(int generation, CertificateAuthority ca) {
        return new CaCertificate(generation, Certificates.encode(ca.certificate()), null);
    }

    @Test
    void rejectsChainOfRetiredCa() {
        X509Certificate[] oldChain = chain(oldCa, oldCa.certificate());
        X509Certificate[] newChain = chain(newCa, oldCa.crossCertify(newCaKey.getPublic(), now), oldCa.certificate());
        assertEquals(MANAGER_ID, identities.apply(oldChain));
        assertEquals(MANAGER_ID, identities.apply(newChain));
        trustBundle = TrustBundle.of(List.of(bundleEntry(2, newCa), bundleEntry(1, oldCa)));
        assertEquals(MANAGER_ID, identities.apply(oldChain));
        trustBundle = TrustBundle.of(List.of(bundleEntry(2, newCa)));
        assertEquals(Optional.empty(), identities.apply(oldChain));
        assertEquals(MANAGER_ID, identities.apply(newChain));
        assertEquals(Optional.empty(), identities.apply(new X509Certificate[0]));
    }

    @Test
    void acceptsExpiredButNotForgedCertificate() {
        CertificateAuthority forgedCa = new CertificateAuthority(
                oldCa.certificate(), newCaKey.getPrivate(), CertificateAuthority.NODE_CERT_LIFETIME);
        assertEquals(
                Optional.empty(),
                identities.apply(chain(forgedCa)),
                "a certificate signed with the wrong CA key should be rejected");
        KeyPair keyPair = KeyPairs.generateP256();
        CertificateAuthority ca = CertificateAuthority.create(CLUSTER, keyPair, now);
        trustBundle = TrustBundle.of(ca.certificate());
        X509Certificate expired = ca.issueNode(
                KeyPairs.generateP256().getPublic(),
                MANAGER,
                now.minus(CertificateAuthority.NODE_CERT_LIFETIME.multipliedBy(2)));
        assertEquals(MANAGER_ID, identities.apply(new X509Certificate[] {expired}));
    }
}
