package io.wgfabric.manager.internal.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.CertificateRenewer;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.manager.internal.recovery.BackupRestorer;
import io.wgfabric.manager.internal.recovery.QuorumRecovery;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests CA rotation on running managers. No node may have to rejoin, and the retired CA must grant no access. */
@Tag("extended")
class CaRotationTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private void rotate() throws IOException {
        var unused = cluster.operatorClient("m1").call("POST", "/v1/signing-keys/ca/rotate", null, String.class);
    }

    private void retire() throws IOException {
        var unused = cluster.operatorClient("m1")
                .call("POST", "/v1/signing-keys/ca/retire", Map.of("generation", 1), String.class);
    }

    private static SigningKeyVersions keys(ManagerServer server) {
        return view(server).signingKeyGenerations(SigningKeyType.CA);
    }

    /**
     * Waits until every manager has switched to the second CA. CAs before {@code oldestGeneration} must no longer be
     * trusted.
     */
    private void awaitRotated(List<ManagerServer> servers, int oldestGeneration) {
        for (ManagerServer server : servers) {
            awaitRotated(server, root.resolve(server.settings().name()), oldestGeneration);
        }
    }

    private static void awaitRotated(ManagerServer server, Path dataDirectory, int oldestGeneration) {
        LocalNodeStore node = new LocalNodeStore(DataDirectory.nodeDirectory(dataDirectory));
        await().atMost(TIMEOUT).until(() -> {
            TrustBundle trustBundle = node.identityStore().trustBundle();
            return keys(server).active() == 2
                    && keys(server).oldest() == oldestGeneration
                    && trustBundle.entries().size() == 3 - oldestGeneration
                    && trustBundle.generationOf(node.identityStore().certificate()) == 2;
        });
    }

    private void restart(List<ManagerServer> managers, int index) throws IOException {
        managers.get(index).close();
        managers.set(index, cluster.run("m" + (index + 1)));
    }

    private static void awaitSameRevision(List<ManagerServer> managers) {
        await().atMost(TIMEOUT)
                .until(() -> managers.stream()
                                .map(server -> view(server).revision())
                                .distinct()
                                .count()
                        == 1);
    }

    /** Renews a peer's certificate as the agent would. Returns once the certificate comes from the new CA. */
    private static void renewCertificate(TestPeer peer) throws IOException {
        peer.syncNetmap();
        LocalNodeStore store = peer.store();
        ControlPlaneClient client = NodeClientFactory.of(store);
        CertificateRenewer renewal = new CertificateRenewer(store, client, InstantSource.system());
        await().atMost(TIMEOUT).until(() -> {
            renewal.renewIfDue();
            return renewal.caGeneration() == 2;
        });
        assertEquals(2, peer.caGeneration());
        Revision revision = new Revision(1);
        Heartbeat heartbeat = Heartbeat.builder(1, revision, revision, "1", "test")
                .caGeneration(renewal.caGeneration())
                .build();
        var unused = client.call("POST", "/v1/heartbeat", heartbeat, String.class);
    }

    /** Waits until the server closes a stream that was opened with an old certificate. */
    private static void awaitStreamEnd(InputStream stream) throws Exception {
        CompletableFuture.runAsync(() -> {
                    try (stream) {
                        stream.transferTo(OutputStream.nullOutputStream());
                    } catch (IOException e) {
                        // An aborted stream also counts as ended.
                    }
                })
                .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private int nodesOnOldCa() throws IOException {
        String page = cluster.operatorClient("m1").call("GET", "/v1/signing-keys", null, String.class);
        return Json.mapper()
                .readTree(page)
                .path("items")
                .valueStream()
                .filter(row -> row.path("key").asString().equals("ca"))
                .mapToInt(row -> row.path("outdatedNodes").asInt())
                .sum();
    }

    @Test
    void rotationNeedsNoRejoinAndRevokesOldCa() throws Exception {
        ManagerServer first = cluster.init("m1");
        List<ManagerServer> managers =
                new ArrayList<>(List.of(first, cluster.joinManager("m2", first), cluster.joinManager("m3", first)));
        String oldToken = TestCluster.issueToken(first, NodeRole.PEER, 0);
        TestPeer onlinePeer = TestPeer.join(root.resolve("there"), oldToken);
        TestPeer offlinePeer = TestPeer.join(root.resolve("away"), oldToken);
        TestPeer stalePeer = TestPeer.join(root.resolve("lost"), oldToken);
        Path file = Files.copy(DataDirectory.operatorFile(root.resolve("m1")), root.resolve("operator.json"));
        StolenCaKeyAttacker attacker = StolenCaKeyAttacker.steal(first, root.resolve("m1"));

        rotate();
        restart(managers, 2);
        awaitRotated(managers, 1);
        restart(managers, 1);
        awaitSameRevision(managers);

        renewCertificate(onlinePeer);
        // A peer whose certificate expired while it was offline renews it before receiving any netmap.
        CertificateRenewer expiredRenewal = new CertificateRenewer(
                offlinePeer.store(), NodeClientFactory.of(offlinePeer.store()), InstantSource.system());
        expiredRenewal.markExpired();
        assertTrue(expiredRenewal.renewIfDue());
        assertEquals(2, expiredRenewal.caGeneration());
        TestPeer latePeer = TestPeer.join(root.resolve("late"), oldToken);
        assertEquals(2, latePeer.caGeneration());
        TestPeer newPeer = cluster.joinPeer("new", managers.get(2));
        newPeer.syncNetmap();
        X509Certificate oldCertificate = stalePeer.store().identityStore().certificate();
        TrustBundle overlapBundle = onlinePeer.trustBundle();
        for (ManagerServer manager : managers) {
            assertFalse(stalePeer.awaitNetmap(api(manager)).isEmpty());
            assertTrue(attacker.canAccessApi(manager, overlapBundle) && attacker.canReplicate(manager, overlapBundle));
            assertTrue(attacker.canAccessApi(
                    manager, stalePeer.store().identityStore().tlsKey(), oldCertificate, overlapBundle));
        }
        Bytes pinnedCa = OperatorCredentialFile.read(file).caCertificate();
        var unused = ManagerApiClientFactory.forOperator(file).call("GET", "/v1/nodes", null, String.class);
        assertNotEquals(pinnedCa, OperatorCredentialFile.read(file).caCertificate());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        InputStream watchStream = NodeClientFactory.of(stalePeer.store(), List.of(api(managers.get(1))))
                .openStream("/v1/watch");
        await().atMost(TIMEOUT).until(() -> nodesOnOldCa() == 4);

        retire();
        awaitStreamEnd(watchStream);
        awaitRotated(managers, 2);
        restart(managers, 0);
        awaitSameRevision(managers);

        for (TestPeer peer : List.of(onlinePeer, offlinePeer, latePeer, newPeer)) {
            for (ManagerServer manager : managers) {
                peer.acceptNetmap(peer.awaitNetmap(api(manager)));
            }
            assertEquals(1, peer.trustBundle().entries().size());
            peer.restarted().acceptNetmap(peer.awaitNetmap());
        }
        TrustBundle finalBundle = onlinePeer.trustBundle();
        for (ManagerServer manager : managers) {
            assertFalse(attacker.canAccessApi(manager, finalBundle) || attacker.canReplicate(manager, finalBundle));
            assertFalse(attacker.canAccessApi(
                    manager, stalePeer.store().identityStore().tlsKey(), oldCertificate, finalBundle));
            ControlPlaneClient pinnedToOld = NodeClientFactory.of(stalePeer.store(), List.of(api(manager)));
            assertThrows(ControlPlaneException.class, () -> pinnedToOld.call("GET", "/v1/netmap", null, String.class));
        }
        Netmap latest = onlinePeer.syncNetmap();
        assertEquals(8, latest.members().size());
        assertThrows(CryptoException.class, () -> onlinePeer.acceptNetmap(attacker.forgeNetmap(latest)));
        assertThrows(ControlPlaneException.class, () -> TestPeer.join(root.resolve("too-late"), oldToken));
        assertFalse(ManagerApiClientFactory.forOperator(file)
                .call("GET", "/v1/nodes", null, String.class)
                .isEmpty());
        TestPeer lastPeer = cluster.joinPeer("last", managers.get(1));
        assertEquals(9, lastPeer.syncNetmap().members().size());
    }

    /** Replaces a lost manager with a new one restored from a backup. */
    private void restore(ManagerServer server, Path dataDirectory, String newName) throws IOException {
        Path backup = root.resolve(newName + ".backup");
        try (InputStream in =
                ManagerApiClientFactory.forDataDirectory(dataDirectory).openStream("/v1/backup")) {
            Files.write(backup, in.readAllBytes());
        }
        Path key = Files.copy(dataDirectory.resolve("sealing.key"), root.resolve(newName + ".key"));
        ServerSettings settings = ManagerServer.settings(dataDirectory);
        server.close();
        TestPeer.deleteRecursively(dataDirectory);
        var restorer = BackupRestorer.verify(Files.readAllBytes(backup), key, PassphraseProvider.NONE);
        long epoch = restorer.summary().epoch() + 1;
        assertThrows(
                IOException.class,
                () -> restorer.execute(
                        cluster.dataDirectory(newName),
                        settings,
                        epoch - 1,
                        "root",
                        "test",
                        TestCluster.environment()));
        restorer.execute(cluster.dataDirectory(newName), settings, epoch, "root", "test", TestCluster.environment());
    }

    @Test
    void restoresBackupsTakenDuringAndAfterRotation() throws Exception {
        ManagerServer first = cluster.init("m1");
        Path file = Files.copy(DataDirectory.operatorFile(root.resolve("m1")), root.resolve("operator.json"));
        TestPeer offlinePeer = cluster.joinPeer("away", first);
        TestPeer onlinePeer = cluster.joinPeer("there", first);
        rotate();
        awaitRotated(List.of(first), 1);
        renewCertificate(onlinePeer);

        restore(first, root.resolve("m1"), "m2");
        ManagerServer second = cluster.run("m2");
        for (TestPeer peer : List.of(offlinePeer, onlinePeer)) {
            assertEquals(2, peer.syncNetmap().epoch());
        }
        renewCertificate(offlinePeer);
        var unused = ManagerApiClientFactory.forOperator(file)
                .call("POST", "/v1/signing-keys/ca/retire", Map.of("generation", 1), String.class);
        awaitRotated(second, root.resolve("m2"), 2);

        restore(second, root.resolve("m2"), "m3");
        cluster.run("m3");
        for (TestPeer peer : List.of(offlinePeer, onlinePeer)) {
            assertEquals(3, peer.syncNetmap().epoch());
            assertEquals(1, peer.trustBundle().entries().size());
        }
    }

    @Test
    void rotationContinuesAfterQuorumRecovery() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        TestPeer peer = cluster.joinPeer("p1", first);
        rotate();
        awaitRotated(List.of(first, second), 1);
        second.close();
        first.close();

        try (QuorumRecovery recovery = QuorumRecovery.open(cluster.dataDirectory("m1"), TestCluster.environment())) {
            recovery.execute("root", "test");
        }
        ManagerServer survivor = cluster.run("m1");
        renewCertificate(peer);
        retire();
        awaitRotated(List.of(survivor), 2);
        assertEquals(2, peer.syncNetmap().epoch());
        assertEquals(1, peer.trustBundle().entries().size());
    }

    /** Restarts both managers at once. They must then recover the CA rotation's progress from disk. */
    private List<ManagerServer> restartAll(List<ManagerServer> managers) throws Exception {
        managers.forEach(ManagerServer::close);
        CompletableFuture<ManagerServer> second = CompletableFuture.supplyAsync(unchecked(() -> cluster.run("m2")));
        ManagerServer first = cluster.run("m1");
        return List.of(first, second.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }

    @Test
    void rotationSurvivesFullRestartAtEachStep() throws Exception {
        ManagerServer first = cluster.init("m1");
        List<ManagerServer> managers = List.of(first, cluster.joinManager("m2", first));
        TestPeer peer = cluster.joinPeer("p1", first);

        rotate();
        managers = restartAll(managers);
        awaitRotated(managers, 1);
        managers = restartAll(managers);
        renewCertificate(peer);

        retire();
        managers = restartAll(managers);
        awaitRotated(managers, 2);
        managers = restartAll(managers);
        peer.syncNetmap();
        assertEquals(1, peer.trustBundle().entries().size());
        TestPeer lastPeer = cluster.joinPeer("p2", managers.get(1));
        assertEquals(4, lastPeer.syncNetmap().members().size());
    }
}
