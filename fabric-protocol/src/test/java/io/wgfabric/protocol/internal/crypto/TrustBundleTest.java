package io.wgfabric.protocol.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests certificate chain validation during a CA rotation. A cross-certificate links the old and new CAs. */
class TrustBundleTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final ClusterId CLUSTER = ClusterId.of(7);
    private static final NodeIdentity MANAGER = new NodeIdentity(CLUSTER, NodeRole.MGMT, NodeId.of(5));

    private final CertificateAuthority oldCa = createCa(NOW);
    private final KeyPair newCaKey = KeyPairs.generateP256();
    private final CertificateAuthority newCa = CertificateAuthority.create(CLUSTER, newCaKey, NOW);
    private final X509Certificate cross = oldCa.crossCertify(newCaKey.getPublic(), NOW);
    private final CaCertificate oldEntry = entry(1, oldCa.certificate());
    private final CaCertificate newEntry =
            new CaCertificate(2, Certificates.encode(newCa.certificate()), Certificates.encode(cross));
    private final TrustBundle published = TrustBundle.of(List.of(oldEntry, newEntry));
    private final TrustBundle activated = TrustBundle.of(List.of(newEntry, oldEntry));
    private final TrustBundle retired = TrustBundle.of(List.of(entry(2, newCa.certificate())));
    private final TrustBundle initial = TrustBundle.of(oldCa.certificate());

    private static CertificateAuthority createCa(Instant now) {
        return CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), now);
    }

    private static CaCertificate entry(int generation, X509Certificate certificate) {
        return new CaCertificate(generation, Certificates.encode(certificate), null);
    }

    private static X509Certificate leaf(CertificateAuthority issuer) {
        return issuer.issueNode(KeyPairs.generateP256().getPublic(), MANAGER, NOW);
    }

    private static X509Certificate[] chain(X509Certificate... certificates) {
        return certificates;
    }

    private static void assertTrusted(TrustBundle bundle, X509Certificate... chain) throws CertificateException {
        new ClusterTrustManager(() -> bundle, CLUSTER, any -> true, InstantSource.fixed(NOW))
                .checkClientTrusted(chain, "EC");
    }

    private static void assertRejected(TrustBundle bundle, X509Certificate... chain) {
        assertThrows(CertificateException.class, () -> assertTrusted(bundle, chain));
    }

    private X509Certificate[] presentedChain(TrustBundle bundle, CertificateAuthority issuer) {
        return new ReloadableKeyManager(newCaKey.getPrivate(), leaf(issuer), bundle).getCertificateChain("node");
    }

    @Test
    void trustsBothCasOnlyDuringOverlap() throws CertificateException {
        for (TrustBundle both : List.of(published, activated)) {
            assertTrusted(both, leaf(oldCa));
            assertTrusted(both, leaf(newCa));
        }
        assertTrusted(retired, leaf(newCa), newCa.certificate());
        assertRejected(retired, leaf(oldCa), oldCa.certificate());
        assertRejected(initial, leaf(newCa), newCa.certificate());
    }

    @Test
    void staleBundleAcceptsCrossCertifiedCa() throws CertificateException {
        assertEquals(List.of(cross, oldCa.certificate()), activated.issuerChain(leaf(newCa)));
        assertTrusted(initial, presentedChain(activated, newCa));
        assertTrusted(initial, presentedChain(published, oldCa));
        assertRejected(initial, presentedChain(retired, newCa));
    }

    @Test
    void rejectsChainsToRetiredCa() {
        KeyPair attackerKey = KeyPairs.generateP256();
        X509Certificate attackerCross = oldCa.crossCertify(attackerKey.getPublic(), NOW);
        CertificateAuthority rogueCa = CertificateAuthority.create(CLUSTER, attackerKey, NOW);
        assertRejected(retired, leaf(oldCa), cross, oldCa.certificate());
        assertRejected(retired, leaf(rogueCa), attackerCross, oldCa.certificate());
        assertRejected(retired, leaf(rogueCa), attackerCross, cross);
    }

    @Test
    void rejectsForeignCrossCertificate() {
        CertificateAuthority foreign = createCa(NOW);
        X509Certificate forged = leaf(foreign);
        assertRejected(initial, forged, foreign.certificate());
        assertRejected(initial, forged, cross, oldCa.certificate());
        assertRejected(initial, forged, foreign.certificate(), oldCa.certificate());
        assertRejected(initial, forged, foreign.crossCertify(newCaKey.getPublic(), NOW), oldCa.certificate());
        assertRejected(initial, leaf(newCa), foreign.crossCertify(newCaKey.getPublic(), NOW), oldCa.certificate());

        CertificateAuthority otherClusterCa = CertificateAuthority.create(ClusterId.of(8), newCaKey, NOW);
        assertRejected(initial, leaf(otherClusterCa), cross, oldCa.certificate());
    }

    @Test
    void rejectsCrossCertificateOutsideValidityPeriod() {
        CertificateAuthority futureCa = createCa(NOW.plus(Duration.ofDays(1)));
        KeyPair keyPair = KeyPairs.generateP256();
        CertificateAuthority successor = CertificateAuthority.create(CLUSTER, keyPair, NOW);
        X509Certificate notYetValid = futureCa.crossCertify(keyPair.getPublic(), NOW.plus(Duration.ofDays(1)));
        assertRejected(TrustBundle.of(futureCa.certificate()), leaf(successor), notYetValid, futureCa.certificate());

        CertificateAuthority expiredCa = createCa(NOW.minus(Duration.ofDays(3700)));
        X509Certificate expired = expiredCa.crossCertify(keyPair.getPublic(), NOW.minus(Duration.ofDays(3700)));
        assertRejected(TrustBundle.of(expiredCa.certificate()), leaf(successor), expired, expiredCa.certificate());
    }

    @Test
    void rejectsLongChainsAndNodeAsIntermediate() {
        KeyPair thirdKey = KeyPairs.generateP256();
        CertificateAuthority third = CertificateAuthority.create(CLUSTER, thirdKey, NOW);
        X509Certificate secondCross = newCa.crossCertify(thirdKey.getPublic(), NOW);
        assertRejected(initial, leaf(third), secondCross, cross);
        assertRejected(initial, leaf(third), secondCross, cross, oldCa.certificate());

        KeyPair node = KeyPairs.generateP256();
        X509Certificate genuine = oldCa.issueNode(node.getPublic(), MANAGER, NOW);
        CertificateAuthority rogueCa = new CertificateAuthority(genuine, node.getPrivate());
        assertRejected(initial, leaf(rogueCa), genuine, oldCa.certificate());
        CertificateAuthority impostor = new CertificateAuthority(oldCa.certificate(), node.getPrivate());
        assertRejected(initial, leaf(impostor), genuine, oldCa.certificate());
        assertRejected(initial, chain());
    }

    @Test
    void rejectsCaCertificateAsLeaf() {
        assertRejected(initial, cross, oldCa.certificate());
        assertRejected(activated, newCa.certificate());
    }

    @Test
    void bothCaPinsWorkDuringOverlap() throws CertificateException {
        for (X509Certificate[] chain : List.of(presentedChain(activated, newCa), presentedChain(activated, oldCa))) {
            new PinnedTrustManager(CLUSTER, CaPin.of(oldCa.certificate()), InstantSource.fixed(NOW))
                    .checkServerTrusted(chain, "EC");
        }
        PinnedTrustManager joining =
                new PinnedTrustManager(CLUSTER, CaPin.of(newCa.certificate()), InstantSource.fixed(NOW));
        joining.checkServerTrusted(presentedChain(activated, newCa), "EC");
        joining.checkServerTrusted(presentedChain(retired, newCa), "EC");
        assertThrows(
                CertificateException.class, () -> joining.checkServerTrusted(presentedChain(activated, oldCa), "EC"));
    }

    @Test
    void retiredCaPinMatchesNoServer() {
        PinnedTrustManager staleTrust =
                new PinnedTrustManager(CLUSTER, CaPin.of(oldCa.certificate()), InstantSource.fixed(NOW));
        X509Certificate[] genuine = presentedChain(retired, newCa);
        assertThrows(CertificateException.class, () -> staleTrust.checkServerTrusted(genuine, "EC"));
        assertThrows(
                CertificateException.class,
                () -> staleTrust.checkServerTrusted(chain(genuine[0], genuine[1], oldCa.certificate()), "EC"));
    }

    @Test
    void updateAcceptsOnlyCrossCertifiedCa() {
        CertificateAuthority foreign = createCa(NOW);
        CaCertificate uncertified = entry(2, foreign.certificate());
        CaCertificate selfCertified = new CaCertificate(
                2, Certificates.encode(foreign.certificate()), Certificates.encode(foreign.certificate()));

        assertEquals(initial, initial.update(List.of(uncertified, oldEntry), NOW));
        assertEquals(initial, initial.update(List.of(selfCertified, oldEntry), NOW));
        assertThrows(CryptoException.class, () -> initial.update(List.of(uncertified), NOW));
        assertEquals(activated, initial.update(activated.entries(), NOW));
        assertEquals(retired, activated.update(retired.entries(), NOW));
        assertThrows(CryptoException.class, () -> initial.update(retired.entries(), NOW));
    }

    @Test
    void ordersBundlesByRotationStep() {
        List<TrustBundle> steps = List.of(initial, published, activated, retired);
        for (int i = 0; i < steps.size(); i++) {
            for (int j = 0; j < steps.size(); j++) {
                String message = "whether step " + i + " is newer than step " + j;
                assertEquals(i > j, steps.get(i).isNewerThan(steps.get(j)), message);
            }
        }
        assertEquals(1, activated.generationOf(leaf(oldCa)));
        assertEquals(2, activated.generationOf(leaf(newCa)));
        assertEquals(0, retired.generationOf(leaf(oldCa)));
    }

    @Test
    void rejectsInvalidBundles() {
        CaCertificate notCa = entry(1, leaf(oldCa));
        CaCertificate otherKey = new CaCertificate(2, newEntry.certificate(), Certificates.encode(oldCa.certificate()));
        for (List<CaCertificate> invalid : List.of(
                List.<CaCertificate>of(),
                List.of(notCa),
                List.of(otherKey, oldEntry),
                List.of(oldEntry, oldEntry),
                List.of(entry(0, oldCa.certificate())),
                List.of(oldEntry, newEntry, entry(3, oldCa.certificate())),
                List.of(new CaCertificate(1, Bytes.of(new byte[9000]), null)))) {
            assertThrows(CryptoException.class, () -> TrustBundle.of(invalid));
        }
        assertTrue(activated.trustedCas().contains(oldCa.certificate()));
        assertFalse(retired.trustedCas().contains(oldCa.certificate()));
    }
}
