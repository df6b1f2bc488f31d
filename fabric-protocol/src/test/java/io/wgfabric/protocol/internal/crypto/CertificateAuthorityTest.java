package io.wgfabric.protocol.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.Optional;
import org.bouncycastle.asn1.edec.EdECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequestBuilder;
import org.junit.jupiter.api.Test;

class CertificateAuthorityTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final ClusterId CLUSTER = ClusterId.of(7);
    private static final NodeIdentity PEER = new NodeIdentity(CLUSTER, NodeRole.PEER, NodeId.of(5));

    private final CertificateAuthority ca = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), NOW);

    private X509Certificate issue(NodeIdentity identity) {
        return ca.issueNode(KeyPairs.generateP256().getPublic(), identity, NOW);
    }

    private ClusterTrustManager trust(Instant now) {
        return new ClusterTrustManager(
                ca.certificate(), CLUSTER, identity -> identity.role() == NodeRole.PEER, InstantSource.fixed(now));
    }

    private static X509Certificate[] chain(X509Certificate... chain) {
        return chain;
    }

    @Test
    void certificateCarriesNodeIdentity() throws CertificateException {
        X509Certificate certificate = issue(PEER);
        assertEquals(Optional.of(PEER), NodeIdentity.of(certificate));
        trust(NOW).checkClientTrusted(chain(certificate, ca.certificate()), "EC");
    }

    @Test
    void rejectsForeignCa() {
        CertificateAuthority otherCa = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), NOW);
        X509Certificate forged = otherCa.issueNode(KeyPairs.generateP256().getPublic(), PEER, NOW);
        assertThrows(
                CertificateException.class,
                () -> trust(NOW).checkClientTrusted(chain(forged, otherCa.certificate()), "EC"));
        assertThrows(CertificateException.class, () -> trust(NOW).checkClientTrusted(chain(forged), "EC"));
    }

    @Test
    void rejectsDisallowedRole() {
        X509Certificate manager = issue(new NodeIdentity(CLUSTER, NodeRole.MGMT, NodeId.of(6)));
        assertThrows(CertificateException.class, () -> trust(NOW).checkServerTrusted(chain(manager), "EC"));
    }

    @Test
    void rejectsExpiredCertificate() {
        X509Certificate certificate = issue(PEER);
        Instant afterExpiry = NOW.plus(CertificateAuthority.NODE_CERT_LIFETIME).plus(Duration.ofMinutes(1));
        assertThrows(CertificateException.class, () -> trust(afterExpiry).checkClientTrusted(chain(certificate), "EC"));
    }

    @Test
    void rejectsCaAndNetmapSignerAsNodes() {
        KeyPair signer = KeyPairs.generateEd25519();
        X509Certificate signerCertificate = ca.issueNetmapSigner(CLUSTER, 1, signer.getPublic(), NOW);
        assertThrows(CertificateException.class, () -> trust(NOW).checkClientTrusted(chain(signerCertificate), "EC"));
        assertThrows(CertificateException.class, () -> trust(NOW).checkClientTrusted(chain(ca.certificate()), "EC"));
    }

    @Test
    void csrMustProveKeyPossession() {
        byte[] csr = Certificates.createCsr(KeyPairs.generateP256()).toArray();
        csr[csr.length - 4] ^= 1;
        assertThrows(CryptoException.class, () -> CertificateAuthority.verifyCsr(Bytes.of(csr)));
        assertThrows(CryptoException.class, () -> CertificateAuthority.verifyCsr(Bytes.of(new byte[] {1, 2, 3})));
    }

    /** Verifies that the CA rejects an empty public key. The JDK's decoder throws an undocumented exception for it. */
    @Test
    void rejectsEmptyPublicKey() throws Exception {
        SubjectPublicKeyInfo emptyKey =
                new SubjectPublicKeyInfo(new AlgorithmIdentifier(EdECObjectIdentifiers.id_Ed25519), new byte[0]);
        KeyPair signer = KeyPairs.generateP256();
        ContentSigner contentSigner = new JcaContentSignerBuilder("SHA256withECDSA").build(signer.getPrivate());
        X500Name name = new X500Name("CN=node");
        byte[] csr = new PKCS10CertificationRequestBuilder(name, emptyKey)
                .build(contentSigner)
                .getEncoded();
        byte[] certificate = new X509v3CertificateBuilder(
                        name, BigInteger.ONE, Date.from(NOW), Date.from(NOW.plusSeconds(60)), name, emptyKey)
                .build(contentSigner)
                .getEncoded();

        assertThrows(CryptoException.class, () -> CertificateAuthority.verifyCsr(Bytes.of(csr)));
        assertThrows(CryptoException.class, () -> Certificates.decode(Bytes.of(certificate)));
        assertThrows(CryptoException.class, () -> KeyPairs.decodePublic("Ed25519", emptyKey.getEncoded()));
    }

    @Test
    void unsealingRequiresMatchingNameAndKey() {
        SecretCipher sealer = new SecretCipher(SecretCipher.generateKey());
        Bytes sealed = sealer.seal("a", new byte[] {1, 2, 3});
        assertEquals(Bytes.of(new byte[] {1, 2, 3}), Bytes.of(sealer.unseal("a", sealed)));
        assertThrows(CryptoException.class, () -> sealer.unseal("b", sealed));
        assertThrows(CryptoException.class, () -> new SecretCipher(SecretCipher.generateKey()).unseal("a", sealed));
        byte[] altered = sealed.toArray();
        altered[altered.length - 1] ^= 1;
        assertThrows(CryptoException.class, () -> sealer.unseal("a", Bytes.of(altered)));
    }
}
