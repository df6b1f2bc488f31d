package io.wgfabric.manager.internal.recovery;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.CertificateRenewer;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.agent.internal.netmap.NetmapReceiver;
import io.wgfabric.agent.internal.netmap.VerifiedNetmapStore;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.cluster.Backup;
import io.wgfabric.core.internal.cluster.BackupException;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.tenants.TenantCommands.CreateTenant;
import io.wgfabric.core.internal.tenants.TenantCommands.SetTenantPolicy;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.manager.internal.storage.SealingKeyFile;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

@Timeout(240)
@Tag("slow")
class BackupRestorerTest extends ClusterTestBase {

    /** Saves a backup as {@code fabric backup} does. Also copies the encryption key to a separate file. */
    private Path backup(String manager) throws IOException {
        Path file = root.resolve("backup");
        try (InputStream in = cluster.operatorClient(manager).openStream("/v1/backup")) {
            Files.write(file, in.readAllBytes());
        }
        Files.copy(cluster.dataDirectory(manager).resolve("sealing.key"), root.resolve("key"));
        return file;
    }

    private BackupRestorer verifyBackup() throws IOException {
        return BackupRestorer.verify(
                Files.readAllBytes(root.resolve("backup")), root.resolve("key"), PassphraseProvider.NONE);
    }

    private Revision restore(String name, ServerSettings settings) throws IOException {
        return verifyBackup()
                .execute(
                        cluster.dataDirectory(name), settings, 2, "root", "data center fire", TestCluster.environment())
                .revision();
    }

    private FabricState backupState() throws IOException {
        return Backup.parse(Files.readAllBytes(root.resolve("backup")))
                .open(new SecretCipher(backupKey()))
                .state();
    }

    private byte[] backupKey() throws IOException {
        return SealingKeyFile.open(root.resolve("key"), PassphraseProvider.NONE).sealingKey();
    }

    @Test
    void restoresClusterAfterLosingAllManagers() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        TestPeer peer = cluster.joinPeer("peer", first);
        TestCluster.submit(first, new SetPolicy(AccessPolicy.EMPTY.allowAllPorts("*", "*")));
        TestCluster.submit(first, new CreateTenant("acme"));
        TestCluster.submit(first, new SetTenantPolicy("acme", AccessPolicy.EMPTY.allow("*", "*", "tcp/443")));
        backup("m2");
        FabricStateView backupView =
                second.fabric().freshView().toCompletableFuture().join();
        for (int i = 0; i < 5; i++) {
            TestCluster.issueToken(first, NodeRole.PEER, 1);
        }
        TestPeer postBackupPeer = cluster.joinPeer("later", first);
        Netmap lastOldNetmap = await().until(
                        peer::syncNetmap,
                        netmap -> netmap.members().stream()
                                .anyMatch(member -> member.name().text().equals("later")));
        ServerSettings oldSettings = ManagerServer.settings(cluster.dataDirectory("m1"));
        String oldEpochNetmap = TestPeer.signNetmap(first, backupKey(), lastOldNetmap, 1, new Revision(5_000));
        second.close();
        first.close();
        TestPeer.deleteRecursively(cluster.dataDirectory("m1"));
        TestPeer.deleteRecursively(cluster.dataDirectory("m2"));

        Revision epochStart = restore("new", oldSettings);
        ManagerServer restored = cluster.run("new");

        FabricState state = backupState();
        assertEquals(backupView.digest(), OfflineStateLoader.viewOf(state).digest());
        assertEquals(backupView.revision().number() + 2, epochStart.number());
        assertRestoredFrom(state, view(restored));
        assertEquals(
                backupView.tenant("acme").orElseThrow(),
                view(restored).tenant("acme").orElseThrow());
        assertTrue(
                epochStart.isBefore(lastOldNetmap.revision()),
                "the new epoch should start below the last revision of the old epoch");
        Netmap latest = peer.syncNetmap();
        assertEquals(2, latest.epoch());
        assertEquals(List.of("127.0.0.1:" + oldSettings.port()), latest.managerApis());
        assertThrows(CryptoException.class, () -> peer.restarted().acceptNetmap(oldEpochNetmap));
        ControlPlaneException error = assertThrows(ControlPlaneException.class, postBackupPeer::fetchNetmap);
        assertEquals("node-unrecognized", error.slug(), "a node that joined after the backup has no tombstone");
        assertEquals(2, error.asOf().epoch());
        assertOnlyAWorkloadGivesUp(postBackupPeer.store());
        ManagerServer newManager = cluster.joinManager("m4", restored);
        assertEquals(2, newManager.fabric().log().status().voters().size());
        assertEquals(2, view(newManager).stateVersion().epoch());
    }

    private static void assertOnlyAWorkloadGivesUp(LocalNodeStore store) throws IOException {
        IdentityStore.Identity identity = store.identity();
        InstantSource clock = InstantSource.system();
        var verifier = new NetmapVerifier(identity.cluster(), store.identityStore()::trustedCas, clock);
        var netmaps = new VerifiedNetmapStore(store, identity.node(), verifier);
        try (ControlPlaneClient client = NodeClientFactory.of(store);
                var receiver = new NetmapReceiver(
                        identity, netmaps, client, new CertificateRenewer(store, client, clock), () -> {})) {
            receiver.start();
            await().during(Duration.ofSeconds(2)).until(() -> receiver.removalReason() == null);
            receiver.setReplaceable();
            await().until(() -> NetmapStreamClient.LOST_IN_RESTORE.equals(receiver.removalReason()));
        }
    }

    /**
     * Asserts that the restored state matches the backup. The managers differ, and the restore adds two audit entries.
     */
    private static void assertRestoredFrom(FabricState backup, FabricStateView restoredView) {
        FabricStateView backupView = OfflineStateLoader.viewOf(backup);
        assertEquals(
                backupView.nodes().stream().filter(node -> !node.isManager()).toList(),
                restoredView.nodes().stream().filter(node -> !node.isManager()).toList());
        assertEquals(
                List.copyOf(backupView.tokens()).size(),
                List.copyOf(restoredView.tokens()).size());
        List<AuditEntry> added = restoredView.audit().stream()
                .filter(entry -> entry.number() > backup.audit().count())
                .limit(2)
                .toList();
        assertEquals(
                List.of("recover-cluster", "join-node"),
                added.stream().map(AuditEntry::action).toList());
        assertTrue(AuditLogHashChain.verify(backup.audit().lastHash(), added.get(0)));
        assertTrue(AuditLogHashChain.verify(added.get(0).hash(), added.get(1)));
        assertTrue(added.get(0).message().toString().endsWith("data center fire"));
        assertTrue(added.get(0).time().isAfter(backup.time()), "the entry should have the time of the restore");
        assertEquals(1, restoredView.nodes().stream().filter(Node::isManager).count());
    }

    @Test
    void peersReachRestoredClusterAtNewAddress() throws Exception {
        ManagerServer first = cluster.init("m1");
        TestPeer peer = cluster.joinPeer("peer", first);
        backup("m1");
        first.close();
        ServerSettings newSettings = TestCluster.settings("m9");
        restore("m9", newSettings);
        cluster.run("m9");

        assertThrows(ControlPlaneException.class, peer::fetchNetmap);
        Netmap netmap = peer.acceptNetmap(peer.awaitNetmap("127.0.0.1:" + newSettings.port()));

        assertEquals(2, netmap.epoch());
        assertEquals(2, peer.syncNetmap().epoch(), "the peer should remember the new manager address");
    }

    @Test
    void interruptedRestoreCanBeRetried() throws Exception {
        ManagerServer first = cluster.init("m1");
        backup("m1");
        first.close();
        restore("new", TestCluster.settings("m1"));
        Files.delete(cluster.dataDirectory("new").resolve("settings.json"));
        assertOneLineFailure(IOException.class, "no manager data found", () -> cluster.run("new"));

        restore("new", TestCluster.settings("m1"));

        assertEquals(2, view(cluster.run("new")).stateVersion().epoch());
    }

    @Test
    void failedRestoreLeavesNoFiles() throws Exception {
        ManagerServer first = cluster.init("m1");
        backup("m1");
        first.close();
        ManagerDependencies broken = TestCluster.environment(config -> {
            throw new IllegalStateException("simulated log failure");
        });

        assertThrows(
                IllegalStateException.class,
                () -> verifyBackup()
                        .execute(cluster.dataDirectory("new"), TestCluster.settings("m1"), 2, "root", "test", broken));

        assertFalse(Files.exists(cluster.dataDirectory("new")));
    }

    @Test
    void rejectsInvalidInputWithoutChanges() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer other = cluster.init("other");
        Path file = backup("m1");
        Path key = root.resolve("key");

        Path otherKey = cluster.dataDirectory("other").resolve("sealing.key");

        assertVerifyFails(IOException.class, "--backup-key", file, null);
        assertVerifyFails(BackupException.class, "wrong sealing key", file, otherKey);
        assertVerifyFails(BackupException.class, "not a WireGuard Fabric backup file", key, key);
        assertVerifyFails(IOException.class, "chmod 600", file, file);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertVerifyFails(IOException.class, "is not a sealing key file", file, file);
        Executable restoreOverOther = () -> restore("other", other.settings());
        assertOneLineFailure(IOException.class, "already contains a manager", restoreOverOther);
        other.close();
        assertOneLineFailure(IOException.class, "already contains a manager", restoreOverOther);
        assertEquals(1, view(first).stateVersion().epoch());
    }

    private static void assertVerifyFails(Class<? extends Exception> type, String text, Path file, @Nullable Path key) {
        assertOneLineFailure(
                type, text, () -> BackupRestorer.verify(Files.readAllBytes(file), key, PassphraseProvider.NONE));
    }

    @Test
    void backupOfRecoveredClusterHasNewEpoch() throws Exception {
        ManagerServer first = cluster.init("m1");
        TestPeer peer = cluster.joinPeer("peer", first);
        first.close();
        try (QuorumRecovery recovery = QuorumRecovery.open(cluster.dataDirectory("m1"), TestCluster.environment())) {
            recovery.execute("root", "test");
        }
        TestCluster.submit(cluster.run("m1"), new RemoveNode(peer.id(), "test"));
        backup("m1");

        assertEquals(2, verifyBackup().summary().epoch());
        assertEquals(1, verifyBackup().summary().nodes());
    }
}
