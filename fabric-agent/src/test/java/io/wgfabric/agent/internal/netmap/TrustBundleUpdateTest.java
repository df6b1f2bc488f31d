package io.wgfabric.agent.internal.netmap;

import static io.wgfabric.agent.internal.TestFixtures.assertFailsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.crypto.CaCertificate;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a node trusts a new CA. A netmap must list the CA, and a trusted CA must have cross-signed it. */
class TrustBundleUpdateTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);
    private final Instant now = Instant.now();

    private final CertificateAuthority oldCa = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), now);
    private final KeyPair newCaKey = KeyPairs.generateP256();
    private final CertificateAuthority newCa = CertificateAuthority.create(CLUSTER, newCaKey, now);
    private final CaCertificate oldEntry = new CaCertificate(1, Certificates.encode(oldCa.certificate()), null);
    private final CaCertificate newEntry = new CaCertificate(
            2,
            Certificates.encode(newCa.certificate()),
            Certificates.encode(oldCa.crossCertify(newCaKey.getPublic(), now)));
    private final TrustBundle initial = TrustBundle.of(List.of(oldEntry));
    private final TrustBundle published = TrustBundle.of(List.of(oldEntry, newEntry));
    private final TrustBundle active = TrustBundle.of(List.of(newEntry, oldEntry));
    private final TrustBundle retired =
            TrustBundle.of(List.of(new CaCertificate(2, Certificates.encode(newCa.certificate()), null)));
    private final KeyPair signingKey = KeyPairs.generateEd25519();

    @TempDir
    Path temp;

    private LocalNodeStore store = new LocalNodeStore(Path.of(""));

    @BeforeEach
    void join() throws IOException {
        store = joined(temp.resolve("node"), NodeRole.PEER);
    }

    private LocalNodeStore joined(Path directory, NodeRole role) throws IOException {
        LocalNodeStore nodeStore = new LocalNodeStore(directory);
        nodeStore.createKeys();
        KeyPair tls = KeyPairs.generateP256();
        NodeIdentity identity = new NodeIdentity(CLUSTER, role, NodeId.of(1));
        nodeStore.completeJoin(
                new IdentityStore.Identity(
                        CLUSTER, identity.node(), new NodeName("a"), role, List.of(), "wgf0", 51820, 51821, null),
                tls.getPrivate(),
                Certificates.encode(oldCa.issueNode(tls.getPublic(), identity, now)),
                initial,
                null);
        return nodeStore;
    }

    private static VerifiedNetmapStore netmapStore(LocalNodeStore store) throws IOException {
        var verifier = new NetmapVerifier(CLUSTER, store.identityStore()::trustedCas, InstantSource.system());
        return new VerifiedNetmapStore(store, NodeId.of(1), verifier);
    }

    private String netmap(long revision, CertificateAuthority issuer, TrustBundle chain, TrustBundle listed) {
        Netmap netmap = new Netmap(
                CLUSTER, 1, new Revision(revision), 1420, List.of(), List.of(), 1, listed.entries(), null, null);
        var certificate = issuer.issueNetmapSigner(CLUSTER, 1, signingKey.getPublic(), now);
        return new NetmapSigner(signingKey.getPrivate(), certificate, chain).sign(netmap);
    }

    @Test
    void persistsTrustBundleAtEachCaRotationStep() throws IOException {
        netmapStore(store).accept(netmap(1, oldCa, published, published));
        assertEquals(published, store.identityStore().trustBundle());
        netmapStore(store).accept(netmap(2, newCa, active, active));
        assertEquals(active, store.identityStore().trustBundle());
        String last = netmap(3, newCa, retired, retired);
        netmapStore(store).accept(last);
        assertEquals(retired, store.identityStore().trustBundle());
        netmapStore(store).restore(store.netmapFile().read().orElseThrow());

        assertThrows(CryptoException.class, () -> netmapStore(store).accept(netmap(4, oldCa, initial, retired)));
        assertThrows(CryptoException.class, () -> netmapStore(store).accept(netmap(4, oldCa, initial, published)));
    }

    @Test
    void offlineNodeCatchesUpWhileOldCaCrossSignsNewCa() throws IOException {
        assertThrows(CryptoException.class, () -> netmapStore(store).accept(netmap(3, newCa, retired, retired)));
        netmapStore(store).accept(netmap(2, newCa, active, active));
        assertEquals(active, store.identityStore().trustBundle());
        netmapStore(store).accept(netmap(3, newCa, retired, retired));
        assertEquals(retired, store.identityStore().trustBundle());
    }

    @Test
    @Tag("slow")
    void storesNetmapBeforeTrustBundle() throws IOException {
        netmapStore(store).accept(netmap(2, newCa, active, active));
        String last = netmap(3, newCa, retired, retired);
        Path blocker = store.directory().resolve("trust-bundle.json.new").resolve("blocker");
        Files.createDirectories(blocker);
        VerifiedNetmapStore blocked = netmapStore(store);
        blocked.accept(last);
        assertNotNull(blocked.storageError());

        VerifiedNetmapStore restarted = netmapStore(store);
        var result = restarted.restore(store.netmapFile().read().orElseThrow());
        assertEquals(new Revision(3), result.verified().netmap().revision());
        Files.delete(blocker);
        Files.delete(blocker.resolveSibling("").normalize());
        restarted.accept(last);
        assertEquals(retired, store.identityStore().trustBundle());
    }

    @Test
    void netmapSigningKeyCannotAddCa() throws IOException {
        CertificateAuthority foreignCa = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), now);
        CaCertificate foreignEntry = new CaCertificate(2, Certificates.encode(foreignCa.certificate()), null);

        netmapStore(store).accept(netmap(1, oldCa, initial, TrustBundle.of(List.of(oldEntry, foreignEntry))));
        assertEquals(initial, store.identityStore().trustBundle());
        TrustBundle foreignOnly = TrustBundle.of(List.of(foreignEntry));
        assertThrows(CryptoException.class, () -> netmapStore(store).accept(netmap(2, oldCa, initial, foreignOnly)));
    }

    @Test
    void netmapCannotRetireCaOfItsSigner() {
        assertFailsWith(
                CryptoException.class, "CA", () -> netmapStore(store).accept(netmap(1, oldCa, initial, retired)));
        assertThrows(CryptoException.class, () -> {
            store.identityStore().saveTrustBundle(published);
            netmapStore(store).accept(netmap(1, oldCa, initial, retired));
        });
    }

    @Test
    void netmapDoesNotChangeManagerTrustBundle() throws IOException {
        LocalNodeStore manager = joined(temp.resolve("manager"), NodeRole.MGMT);
        netmapStore(manager).accept(netmap(1, oldCa, published, published));
        assertEquals(initial, manager.identityStore().trustBundle());
    }

    @Test
    void reportsCorruptTrustBundleFile() throws IOException {
        Files.writeString(store.directory().resolve("trust-bundle.json"), "[]");
        assertFailsWith(IOException.class, "corrupt", store.identityStore()::trustBundle);
    }
}
