package io.wgfabric.agent.internal.netmap;

import static io.wgfabric.agent.internal.TestFixtures.assertFailsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VerifiedNetmapStoreTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);

    private final CertificateAuthority ca =
            CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), Instant.now());
    private final KeyPair signingKey = KeyPairs.generateEd25519();
    private final NetmapSigner signer = signer(1, ca);

    private NetmapSigner signer(int generation, CertificateAuthority issuer) {
        var certificate = issuer.issueNetmapSigner(CLUSTER, generation, signingKey.getPublic(), Instant.now());
        return new NetmapSigner(signingKey.getPrivate(), certificate, issuer.certificate());
    }

    private static Netmap signersFrom(int generation, long revision) {
        return new Netmap(CLUSTER, 1, new Revision(revision), 1420, List.of(), List.of(), generation, null, null, null);
    }

    @TempDir
    Path directory;

    private VerifiedNetmapStore netmapStore(InstantSource clock) throws IOException {
        var verifier = new NetmapVerifier(CLUSTER, () -> TrustBundle.of(ca.certificate()), clock);
        return new VerifiedNetmapStore(new LocalNodeStore(directory), NodeId.of(1), verifier);
    }

    private VerifiedNetmapStore netmapStore() throws IOException {
        return netmapStore(InstantSource.system());
    }

    private String netmap(long epoch, long revision) {
        return signer.sign(new Netmap(CLUSTER, epoch, new Revision(revision), 1420, List.of(), List.of()));
    }

    private static StateVersion version(long epoch, long revision) {
        return new StateVersion(epoch, new Revision(revision));
    }

    @Test
    void acceptsNetmapThatCannotBeStoredAndStoresItLater() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        Path obstacle = Files.createDirectories(directory.resolve("netmap.jws.new/obstacle"));

        assertEquals(version(1, 7), netmapStore.accept(netmap(1, 7)).stateVersion());
        assertNotNull(netmapStore.storageError());

        Files.delete(obstacle);
        netmapStore.flush();
        assertNull(netmapStore.storageError());
        assertEquals(version(1, 7), netmapStore().latestVersion());
    }

    @Test
    void acceptsNewerEpochWithLowerRevision() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        netmapStore.accept(netmap(1, 900));

        assertEquals(version(2, 40), netmapStore.accept(netmap(2, 40)).stateVersion());
        assertEquals(version(2, 40), netmapStore.latestVersion());
    }

    @Test
    void rejectsNetmapSignedForAnotherNode() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        for (long receiver = 1; receiver <= 2; receiver++) {
            Netmap.SpokeConfig spoke = new Netmap.SpokeConfig(NodeId.of(receiver), List.of());
            String signed = signer.sign(new Netmap(
                    CLUSTER, 1, new Revision(receiver), 1420, List.of(), List.of(), 1, null, Topology.HUB, spoke));
            if (receiver == 1) {
                netmapStore.accept(signed);
            } else {
                assertThrows(CryptoException.class, () -> netmapStore.accept(signed));
            }
        }
        assertEquals(version(1, 1), netmapStore.latestVersion());
        assertEquals(1, netmapStore.rejectedCount());
    }

    @Test
    void rejectsSupersededEpochRegardlessOfRevision() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        netmapStore.accept(netmap(2, 40));

        String message = "before a disaster recovery (revision 5000 of epoch 1)";
        assertFailsWith(CryptoException.class, message, () -> netmapStore.accept(netmap(1, 5_000)));
        assertEquals(version(2, 40), netmapStore.latestVersion());
    }

    @Test
    void rejectsOnlyOlderRevisionsWithinEpoch() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        netmapStore.accept(netmap(2, 40));

        assertThrows(CryptoException.class, () -> netmapStore.accept(netmap(2, 39)));
        assertEquals(version(2, 40), netmapStore.accept(netmap(2, 40)).stateVersion());
        assertEquals(version(2, 41), netmapStore.accept(netmap(2, 41)).stateVersion());
    }

    @Test
    void rejectsSupersededEpochAfterRestart() throws IOException {
        netmapStore().accept(netmap(2, 40));

        VerifiedNetmapStore restarted = netmapStore();

        assertEquals(version(2, 40), restarted.latestVersion());
        assertThrows(CryptoException.class, () -> restarted.accept(netmap(1, 5_000)));
    }

    @Test
    void keepsLatestVersionWhenStoredNetmapFailsVerification() throws IOException {
        netmapStore().accept(netmap(2, 40));
        VerifiedNetmapStore restarted = netmapStore();

        LocalNodeStore store = new LocalNodeStore(directory);
        VerifiedNetmapStore afterExpiry = netmapStore(InstantSource.fixed(Instant.parse("2500-01-01T00:00:00Z")));
        SignedNetmap stored = store.netmapFile().read().orElseThrow();

        assertThrows(CryptoException.class, () -> afterExpiry.restore(stored));
        assertThrows(CryptoException.class, () -> restarted.accept(netmap(1, 5_000)));
    }

    @Test
    void oldClockRestoresTheStoredNetmapButAcceptsNoNewOne() throws IOException {
        Netmap accepted = netmapStore().accept(netmap(2, 40));
        VerifiedNetmapStore clockAtEpoch = netmapStore(InstantSource.fixed(Instant.EPOCH));
        SignedNetmap stored = new LocalNodeStore(directory).netmapFile().read().orElseThrow();

        assertEquals(accepted, clockAtEpoch.restore(stored).verified().netmap());
        assertThrows(CryptoException.class, () -> clockAtEpoch.accept(netmap(2, 41)));
    }

    @Test
    void rejectsRetiredSignerAfterRestart() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        netmapStore.accept(netmap(1, 1));
        netmapStore.accept(signer(2, ca).sign(signersFrom(2, 2)));

        assertThrows(CryptoException.class, () -> netmapStore.accept(netmap(1, 3)));
        VerifiedNetmapStore restarted = netmapStore();
        restarted.restore(new LocalNodeStore(directory).netmapFile().read().orElseThrow());
        assertFailsWith(CryptoException.class, "retired", () -> restarted.accept(netmap(1, 3)));
    }

    @Test
    @Tag("slow")
    void trustsLatestSignerAfterMissedRotations() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        netmapStore.accept(netmap(1, 1));

        netmapStore.accept(signer(5, ca).sign(signersFrom(5, 2)));
        assertEquals(version(1, 2), netmapStore.latestVersion());
    }

    @Test
    void trustsBothSignersDuringOverlap() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();
        netmapStore.accept(signer(2, ca).sign(new Netmap(CLUSTER, 1, new Revision(1), 1420, List.of(), List.of())));
        netmapStore.accept(netmap(1, 2));

        assertEquals(version(1, 2), netmapStore.latestVersion());
    }

    @Test
    void stolenSigningKeyCannotRetireOtherKeys() throws IOException {
        VerifiedNetmapStore netmapStore = netmapStore();

        assertThrows(CryptoException.class, () -> netmapStore.accept(signer.sign(signersFrom(2, 1))));
        CertificateAuthority foreignCa = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), Instant.now());
        String forged = signer(9, foreignCa).sign(signersFrom(9, 1));
        assertThrows(CryptoException.class, () -> netmapStore.accept(forged));
        assertEquals(StateVersion.NONE, netmapStore.latestVersion());
    }
}
