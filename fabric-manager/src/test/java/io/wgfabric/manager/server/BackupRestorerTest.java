package io.wgfabric.manager.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.client.ControlException;
import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.backup.Backup;
import io.wgfabric.core.backup.BackupException;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.SecretCipher;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.replica.OfflineReplica;
import io.wgfabric.core.state.model.AuditChain;
import io.wgfabric.core.state.model.FabricState;
import io.wgfabric.manager.storage.PassphraseProvider;
import io.wgfabric.manager.storage.SealingKeyFile;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests restoring a cluster from a backup after all managers are lost. */
@Timeout(240)
@Tag("integration")
class BackupRestorerTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @SuppressWarnings("NullAway.Init")
    private TestCluster cluster;

    @BeforeEach
    void setUp() {
        cluster = new TestCluster(root);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
    }

    private static FabricView view(ManagerServer server) {
        return server.fabric().view();
    }

    private static String singleLineMessage(Throwable thrown) {
        String message = String.valueOf(thrown.getMessage());
        assertEquals(1, message.lines().count(), message);
        return message;
    }

    /** Saves a backup as {@code fabric backup} does, and a separate copy of the sealing key. */
    private Path backup(String manager) throws IOException {
        Path file = root.resolve("backup");
        try (InputStream in = ManagerApiClientFactory.forDataDirectory(cluster.dataDirectory(manager))
                .openStream("/v1/backup")) {
            Files.write(file, in.readAllBytes());
        }
        Files.copy(cluster.dataDirectory(manager).resolve("sealing.key"), root.resolve("key"));
        return file;
    }

    private BackupRestorer verifyBackup() throws IOException {
        return BackupRestorer.verify(root.resolve("backup"), root.resolve("key"), PassphraseProvider.NONE);
    }

    private Revision restore(String name, ServerSettings settings) throws IOException {
        return verifyBackup()
                .execute(cluster.dataDirectory(name), settings, "root", "data center fire", TestCluster.environment());
    }

    private FabricState backupState() throws IOException {
        byte[] key = SealingKeyFile.open(root.resolve("key"), PassphraseProvider.NONE)
                .sealingKey();
        return Backup.parse(Files.readAllBytes(root.resolve("backup"))).open(new SecretCipher(key));
    }

    @Test
    void restoresClusterAfterLosingAllManagers() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1));
        TestPeer peer = TestPeer.join(root.resolve("peer"), TestCluster.issueToken(first, Role.PEER, 1));
        FabricView backupView =
                second.fabric().freshView().toCompletableFuture().join();
        backup("m2");
        for (int i = 0; i < 5; i++) {
            TestCluster.issueToken(first, Role.PEER, 1);
        }
        TestPeer postBackupPeer = TestPeer.join(root.resolve("later"), TestCluster.issueToken(first, Role.PEER, 1));
        Netmap lastOldNetmap = peer.acceptNetmap(peer.awaitNetmap());
        ServerSettings oldSettings = ManagerServer.settings(cluster.dataDirectory("m1"));
        byte[] sealingKey = SealingKeyFile.open(root.resolve("key"), PassphraseProvider.NONE)
                .sealingKey();
        String oldEpochNetmap = TestPeer.signNetmap(first, sealingKey, lastOldNetmap, 1, new Revision(5_000));
        second.close();
        first.close();
        TestPeer.deleteRecursively(cluster.dataDirectory("m1"));
        TestPeer.deleteRecursively(cluster.dataDirectory("m2"));

        Revision epochStart = restore("new", oldSettings);
        ManagerServer restored = cluster.run("new");

        FabricState state = backupState();
        assertEquals(backupView.digest(), OfflineReplica.viewOf(state).digest());
        assertEquals(backupView.revision().number() + 2, epochStart.number());
        assertRestoredFrom(state, view(restored));
        assertTrue(
                epochStart.isBefore(lastOldNetmap.revision()),
                "the new epoch should start below the last revision of the old epoch");
        Netmap latest = peer.acceptNetmap(peer.awaitNetmap());
        assertEquals(2, latest.epoch());
        assertEquals(List.of("127.0.0.1:" + oldSettings.port()), latest.managerApis());
        assertThrows(CryptoException.class, () -> peer.restarted().acceptNetmap(oldEpochNetmap));
        ControlException error = assertThrows(ControlException.class, postBackupPeer::awaitNetmap);
        assertEquals("node-removed", error.slug(), "a node that joined after the backup should be treated as removed");
        assertEquals(2, error.asOf().epoch());
        ManagerServer newManager = cluster.join("m4", TestCluster.issueToken(restored, Role.MGMT, 1));
        assertEquals(2, newManager.fabric().log().status().voters().size());
        assertEquals(2, view(newManager).stateVersion().epoch());
    }

    /** Asserts that the state equals the backup except for its managers and two audit entries for the restore. */
    private static void assertRestoredFrom(FabricState backup, FabricView restoredView) {
        FabricView backupView = OfflineReplica.viewOf(backup);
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
        assertTrue(AuditChain.verify(backup.audit().lastHash(), added.get(0)));
        assertTrue(AuditChain.verify(added.get(0).hash(), added.get(1)));
        assertTrue(added.get(0).detail().endsWith("data center fire"));
        assertEquals(1, restoredView.nodes().stream().filter(Node::isManager).count());
    }

    @Test
    void peersReachRestoredClusterAtNewAddress() throws Exception {
        ManagerServer first = cluster.init("m1");
        TestPeer peer = TestPeer.join(root.resolve("peer"), TestCluster.issueToken(first, Role.PEER, 1));
        backup("m1");
        first.close();
        ServerSettings newSettings = TestCluster.settings("m9");
        restore("m9", newSettings);
        cluster.run("m9");

        assertThrows(ControlException.class, peer::fetchNetmap);
        Netmap netmap = peer.acceptNetmap(peer.awaitNetmap("127.0.0.1:" + newSettings.port()));

        assertEquals(2, netmap.epoch());
        assertEquals(
                2, peer.acceptNetmap(peer.awaitNetmap()).epoch(), "the peer should remember the new manager address");
    }

    @Test
    void interruptedRestoreCanBeRetried() throws Exception {
        ManagerServer first = cluster.init("m1");
        backup("m1");
        first.close();
        restore("new", TestCluster.settings("m1"));
        Files.delete(cluster.dataDirectory("new").resolve("settings.json"));
        assertTrue(singleLineMessage(assertThrows(IOException.class, () -> cluster.run("new")))
                .contains("no manager data found"));

        restore("new", TestCluster.settings("m1"));

        assertEquals(2, view(cluster.run("new")).stateVersion().epoch());
    }

    @Test
    void failedRestoreLeavesNoFiles() throws Exception {
        ManagerServer first = cluster.init("m1");
        backup("m1");
        first.close();
        ServerEnvironment broken = TestCluster.environment(config -> {
            throw new IllegalStateException("simulated log failure");
        });

        assertThrows(
                IllegalStateException.class,
                () -> verifyBackup()
                        .execute(cluster.dataDirectory("new"), TestCluster.settings("m1"), "root", "test", broken));

        assertFalse(Files.exists(cluster.dataDirectory("new")));
    }

    @Test
    void rejectsInvalidInputWithoutChanges() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer other = cluster.init("other");
        Path file = backup("m1");
        Path key = root.resolve("key");

        assertTrue(singleLineMessage(assertThrows(
                        IOException.class, () -> BackupRestorer.verify(file, null, PassphraseProvider.NONE)))
                .contains("--backup-key"));
        assertTrue(singleLineMessage(assertThrows(
                        BackupException.class,
                        () -> BackupRestorer.verify(
                                file, cluster.dataDirectory("other").resolve("sealing.key"), PassphraseProvider.NONE)))
                .contains("wrong sealing key"));
        assertTrue(singleLineMessage(assertThrows(
                        BackupException.class, () -> BackupRestorer.verify(key, key, PassphraseProvider.NONE)))
                .contains("not a fabric backup file"));
        assertTrue(singleLineMessage(assertThrows(
                        IOException.class, () -> BackupRestorer.verify(file, file, PassphraseProvider.NONE)))
                .contains("chmod 600"));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertTrue(singleLineMessage(assertThrows(
                        IOException.class, () -> BackupRestorer.verify(file, file, PassphraseProvider.NONE)))
                .contains("not a valid sealing key file"));
        assertTrue(singleLineMessage(assertThrows(
                        IOException.class,
                        () -> BackupRestorer.verify(root.resolve("nothing"), key, PassphraseProvider.NONE)))
                .contains("file not found"));
        assertTrue(singleLineMessage(
                        assertThrows(IOException.class, () -> restore("other", TestCluster.settings("m1"))))
                .contains("in use"));
        other.close();
        assertTrue(singleLineMessage(
                        assertThrows(IOException.class, () -> restore("other", TestCluster.settings("m1"))))
                .contains("already contains a manager"));
        assertEquals(1, view(first).stateVersion().epoch());
    }

    @Test
    void backupOfRecoveredClusterHasNewEpoch() throws Exception {
        ManagerServer first = cluster.init("m1");
        TestPeer peer = TestPeer.join(root.resolve("peer"), TestCluster.issueToken(first, Role.PEER, 1));
        first.close();
        try (QuorumRecovery recovery = QuorumRecovery.open(cluster.dataDirectory("m1"), TestCluster.environment())) {
            recovery.execute("root", "test");
        }
        ManagerServer recovered = cluster.run("m1");
        recovered
                .fabric()
                .submit(Actor.system("test"), new RequestId("out"), new RemoveNode(peer.id(), "test"))
                .toCompletableFuture()
                .join()
                .orThrow();
        backup("m1");

        assertEquals(2, verifyBackup().summary().epoch());
        assertEquals(1, verifyBackup().summary().nodes());
    }
}
