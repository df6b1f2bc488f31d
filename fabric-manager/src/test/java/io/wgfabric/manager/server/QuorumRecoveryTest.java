package io.wgfabric.manager.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.storage.IdentityStore;
import io.wgfabric.manager.storage.DataDirectory;
import io.wgfabric.manager.storage.PassphraseProvider;
import io.wgfabric.manager.storage.SealingKeyFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recovery from the loss of quorum and from the loss of a manager's disk. */
@Timeout(240)
@Tag("integration")
class QuorumRecoveryTest {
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

    private QuorumRecovery open(String name) throws IOException {
        return QuorumRecovery.open(cluster.dataDirectory(name), TestCluster.environment());
    }

    private Revision recover(String name) throws IOException {
        try (QuorumRecovery recovery = open(name)) {
            return recovery.execute("root", "two disks failed");
        }
    }

    private static String singleLineMessage(Throwable thrown) {
        String message = String.valueOf(thrown.getMessage());
        assertEquals(1, message.lines().count(), message);
        return message;
    }

    private String startupError(String name) {
        return singleLineMessage(assertThrows(IOException.class, () -> cluster.run(name)));
    }

    /** Creates two managers and stops both. The second one is treated as lost. */
    private ManagerServer createTwoStoppedManagers() throws IOException {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1));
        second.close();
        first.close();
        return first;
    }

    @Test
    void recoversFromSingleSurvivorAndAcceptsNewManagers() throws Exception {
        ManagerServer first = cluster.init("m1");
        String managerToken = TestCluster.issueToken(first, Role.MGMT, 2);
        ManagerServer second = cluster.join("m2", managerToken);
        ManagerServer third = cluster.join("m3", managerToken);
        TestPeer peer = TestPeer.join(root.resolve("peer"), TestCluster.issueToken(first, Role.PEER, 1));
        peer.acceptNetmap(peer.awaitNetmap());
        Revision revisionBefore = view(third).revision();
        first.close();
        second.close();
        assertThrows(CompletionException.class, () -> TestCluster.issueToken(third, Role.PEER, 1));
        third.close();

        Revision epochStart = recover("m3");
        ManagerServer restarted = cluster.run("m3");

        assertTrue(revisionBefore.isBefore(epochStart));
        assertEquals(2, view(restarted).stateVersion().epoch());
        assertEquals(
                List.of("m3"),
                view(restarted).nodes().stream()
                        .filter(Node::isManager)
                        .map(node -> node.name().text())
                        .toList());
        ManagerServer fourth = cluster.join("m4", TestCluster.issueToken(restarted, Role.MGMT, 1));
        assertEquals(2, fourth.fabric().log().status().voters().size());
        Netmap latest = peer.acceptNetmap(peer.awaitNetmap());
        assertEquals(2, latest.epoch());
        assertEquals(2, latest.managerApis().size());
        String oldEpochNetmap = TestPeer.signNetmap(
                restarted,
                SealingKeyFile.open(cluster.dataDirectory("m3").resolve("sealing.key"), PassphraseProvider.NONE)
                        .sealingKey(),
                latest,
                1,
                new Revision(9_999));
        CryptoException error = assertThrows(CryptoException.class, () -> peer.acceptNetmap(oldEpochNetmap));
        assertTrue(singleLineMessage(error).contains("superseded epoch"));
        assertThrows(CryptoException.class, () -> peer.restarted().acceptNetmap(oldEpochNetmap));
        AuditEntry entry = view(restarted).audit().stream()
                .filter(candidate -> candidate.action().equals("recover-cluster"))
                .findFirst()
                .orElseThrow();
        assertEquals("root", entry.actor().id());
        assertTrue(entry.detail().contains("m1 (") && entry.detail().contains("m2 ("), entry.detail());
        assertTrue(entry.detail().endsWith("two disks failed"), entry.detail());
    }

    @Test
    void planningRecoveryChangesNothing() throws Exception {
        createTwoStoppedManagers();
        try (QuorumRecovery recovery = open("m1")) {
            QuorumRecovery.RecoveryPlan plan = recovery.plan();
            assertEquals(2, plan.epoch());
            assertEquals("m1", plan.survivor().text());
            assertEquals(1, plan.dropped().size());
            assertTrue(plan.dropped().get(0).startsWith("m2 ("));
            assertTrue(plan.wasVoter());
            assertFalse(plan.inProgress());
        }
        ManagerServer second = startBoth();

        assertEquals(1, view(second).stateVersion().epoch());
    }

    /** Starts both managers concurrently, because neither can serve without the other. */
    private ManagerServer startBoth() throws Exception {
        Thread starter = new Thread(() -> {
            try {
                cluster.run("m1");
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        });
        starter.start();
        ManagerServer second = cluster.run("m2");
        starter.join();
        return second;
    }

    @Test
    void rejectsRecoveryWhileAnotherManagerIsReachable() throws Exception {
        ManagerServer first = cluster.init("m1");
        cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1));
        first.close();

        String error = singleLineMessage(assertThrows(IOException.class, () -> recover("m1")));

        assertTrue(error.contains("manager m2 at 127.0.0.1:"), error);
        try (DataDirectory directory = DataDirectory.open(cluster.dataDirectory("m1"))) {
            assertEquals(new DataDirectory.EpochState(1, true, null), directory.epoch());
        }
    }

    @Test
    void rejectsRecoveryOfRunningManager() throws Exception {
        cluster.init("m1");

        assertTrue(singleLineMessage(assertThrows(IOException.class, () -> open("m1")))
                .contains("in use"));
    }

    /**
     * Verifies that a manager refuses to start after an interrupted recovery until the recovery is retried.
     *
     * @param steps the number of steps completed before the process was killed
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void interruptedRecoveryBlocksStartupUntilRetried(int steps) throws Exception {
        createTwoStoppedManagers();
        try (QuorumRecovery recovery = open("m1")) {
            recovery.begin("root", "two disks failed");
            if (steps >= 2) {
                recovery.makeSoleVoter();
            }
            if (steps >= 3) {
                recovery.commitEpoch();
            }
        }
        assertTrue(
                startupError("m1").contains("fabric server recover --data " + cluster.dataDirectory("m1") + " --yes"));
        try (QuorumRecovery recovery = open("m1")) {
            assertTrue(recovery.plan().inProgress());
            assertEquals(2, recovery.plan().epoch());
            recovery.execute("another user", "another reason");
        }

        ManagerServer restarted = cluster.run("m1");

        assertEquals(2, view(restarted).stateVersion().epoch());
        List<AuditEntry> recoveries = view(restarted).audit().stream()
                .filter(entry -> entry.action().equals("recover-cluster"))
                .toList();
        assertEquals(1, recoveries.size());
        assertEquals("root", recoveries.get(0).actor().id());
        TestCluster.issueToken(restarted, Role.PEER, 1);
    }

    @Test
    void clusterCanBeRecoveredMoreThanOnce() throws Exception {
        createTwoStoppedManagers();
        recover("m1");

        recover("m1");

        assertEquals(3, view(cluster.run("m1")).stateVersion().epoch());
    }

    @Test
    void managerFromOldEpochFailsToStart() throws Exception {
        createTwoStoppedManagers();
        recover("m1");
        ManagerServer recovered = cluster.run("m1");

        String error = startupError("m2");

        assertTrue(error.contains("recovered to epoch 2"), error);
        assertTrue(error.contains("still in epoch 1"), error);
        assertEquals(1, recovered.fabric().log().status().voters().size());
        assertEquals(1, view(recovered).nodes().size());
    }

    /**
     * Verifies that a joining manager saves the other managers' addresses before it opens its Raft log. A manager must
     * be able to detect a recovery that excluded it, even if it stopped before replicating any state.
     */
    @Test
    void joinPersistsManagerAddressesBeforeOpeningLog() throws Exception {
        ManagerServer first = cluster.init("m1");
        List<String> savedAddresses = new ArrayList<>();
        ReplicatedLogFactory recordingFactory = config -> {
            try {
                savedAddresses.add(Files.readString(cluster.dataDirectory("m2").resolve("managers.json")));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return ReplicatedLogFactory.jgroups(config);
        };

        cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1), TestCluster.environment(recordingFactory));

        String api = Objects.requireNonNull(first.self().services()).api();
        assertTrue(
                savedAddresses.get(0).contains("\"" + api + "\""), "expected " + savedAddresses + " to contain " + api);
    }

    @Test
    void managerRemovedWhileDownFailsToStart() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, Role.MGMT, 2);
        ManagerServer second = cluster.join("m2", token);
        ManagerServer third = cluster.join("m3", token);
        third.close();
        second.fabric()
                .submit(
                        Actor.system("test"),
                        new RequestId("out"),
                        new RemoveNode(third.self().id(), "test"))
                .toCompletableFuture()
                .join()
                .orThrow();

        assertTrue(startupError("m3").contains("no longer a cluster member"));
    }

    /**
     * Verifies that a manager whose Raft log is missing refuses to start. A voter that restarted empty under its old ID
     * would lose the votes and entries that it had acknowledged.
     */
    @Test
    void managerWithMissingLogFailsToStart() throws Exception {
        ManagerServer first = cluster.init("m1");
        cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1)).close();
        TestPeer.deleteRecursively(cluster.dataDirectory("m2").resolve("raft"));

        String error = startupError("m2");

        assertTrue(error.contains("the Raft log is missing"), error);
        assertFalse(Files.exists(cluster.dataDirectory("m2").resolve("raft")));
        assertTrue(singleLineMessage(assertThrows(IOException.class, () -> open("m2")))
                .contains("the Raft log is missing"));
    }

    @Test
    void managerRejoinsWithNewIdAfterDiskLoss() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, Role.MGMT, 3);
        cluster.join("m2", token);
        ManagerServer third = cluster.join("m3", token);
        third.close();
        TestPeer.deleteRecursively(cluster.dataDirectory("m3"));
        ManagerApiClientFactory.forDataDirectory(cluster.dataDirectory("m1"))
                .call("DELETE", "/v1/nodes/m3", null, Void.class);

        ManagerServer restarted = cluster.join("m3", TestCluster.issueToken(first, Role.MGMT, 1));

        assertNotEquals(third.self().id(), restarted.self().id());
        assertEquals(new NodeName("m3"), restarted.self().name());
    }

    @Test
    void cloneOfRunningManagerFailsToStart() throws Exception {
        cluster.init("m1").close();
        Path copy = cluster.dataDirectory("copy");
        copy(cluster.dataDirectory("m1"), copy);
        cluster.run("m1");

        IOException error = assertThrows(
                IOException.class,
                () -> ManagerServer.run(copy, TestCluster.settings("m1"), TestCluster.environment()));

        assertTrue(singleLineMessage(error).contains("is a copy of its data directory"));
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.walkFileTree(from, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
                    throws IOException {
                Files.createDirectories(to.resolve(from.relativize(directory)));
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.copy(file, to.resolve(from.relativize(file)));
                return FileVisitResult.CONTINUE;
            }
        });
    }

    @Test
    void joinPersistsCurrentEpoch() throws Exception {
        ManagerServer first = cluster.init("m1");
        first.close();
        recover("m1");
        ManagerServer restarted = cluster.run("m1");
        cluster.join("m2", TestCluster.issueToken(restarted, Role.MGMT, 1)).close();

        try (DataDirectory directory = DataDirectory.open(cluster.dataDirectory("m2"))) {
            assertEquals(new DataDirectory.EpochState(2, true, null), directory.epoch());
            IdentityStore node = directory.identityStore();
            assertTrue(node.hasJoined());
            assertNull(directory.epoch().recovering());
        }
    }
}
