package io.wgfabric.manager.internal.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.ReplicatedLogFactory;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recovery from the loss of quorum and from the loss of a manager's disk. */
@Timeout(240)
@Tag("slow")
class QuorumRecoveryTest extends ClusterTestBase {
    private QuorumRecovery open(String name) throws IOException {
        return QuorumRecovery.open(cluster.dataDirectory(name), TestCluster.environment());
    }

    private Revision recover(String name) throws IOException {
        try (QuorumRecovery recovery = open(name)) {
            return recovery.execute("root", "two disks failed");
        }
    }

    private String assertStartupFails(String name, String text) {
        return assertOneLineFailure(IOException.class, text, () -> cluster.run(name));
    }

    private void createTwoStoppedManagers() throws IOException {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        second.close();
        first.close();
    }

    @Test
    void recoversFromSingleSurvivorAndAcceptsNewManagers() throws Exception {
        ManagerServer first = cluster.init("m1");
        String managerToken = TestCluster.issueToken(first, NodeRole.MGMT, 2);
        ManagerServer second = cluster.join("m2", managerToken);
        ManagerServer third = cluster.join("m3", managerToken);
        TestPeer peer = cluster.joinPeer("peer", first);
        peer.syncNetmap();
        Revision revisionBefore = view(third).revision();
        first.close();
        second.close();
        assertThrows(ReplicatedLogException.class, () -> TestCluster.issueToken(third, NodeRole.PEER, 1));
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
        ManagerServer fourth = cluster.joinManager("m4", restarted);
        assertEquals(2, fourth.fabric().log().status().voters().size());
        Netmap latest = peer.syncNetmap();
        assertEquals(2, latest.epoch());
        assertEquals(2, latest.managerApis().size());
        String oldEpochNetmap =
                TestPeer.signNetmap(restarted, cluster.sealingKey("m3"), latest, 1, new Revision(9_999));
        assertOneLineFailure(
                CryptoException.class, "before a disaster recovery", () -> peer.acceptNetmap(oldEpochNetmap));
        assertThrows(CryptoException.class, () -> peer.restarted().acceptNetmap(oldEpochNetmap));
        AuditEntry entry = view(restarted).audit().stream()
                .filter(candidate -> candidate.action().equals("recover-cluster"))
                .findFirst()
                .orElseThrow();
        assertEquals("root", entry.actor().id());
        assertTrue(
                entry.message().toString().contains("m1 (")
                        && entry.message().toString().contains("m2 ("),
                entry.message().toString());
        assertTrue(
                entry.message().toString().endsWith("two disks failed"),
                entry.message().toString());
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

    /** Starts both managers concurrently. Neither can serve requests without the other. */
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
        cluster.joinManager("m2", first);
        first.close();

        assertOneLineFailure(IOException.class, "manager m2 at 127.0.0.1:", () -> recover("m1"));
        try (DataDirectory directory = DataDirectory.open(cluster.dataDirectory("m1"))) {
            assertEquals(new DataDirectory.EpochState(1, true, null), directory.epoch());
        }
    }

    @Test
    void rejectsRecoveryOfRunningManager() throws Exception {
        cluster.init("m1");

        assertOneLineFailure(IOException.class, "in use", () -> open("m1"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void interruptedRecoveryBlocksStartupUntilRetried(int completedSteps) throws Exception {
        createTwoStoppedManagers();
        try (QuorumRecovery recovery = open("m1")) {
            recovery.begin("root", "two disks failed");
            if (completedSteps >= 2) {
                recovery.makeSoleVoter();
            }
            if (completedSteps >= 3) {
                recovery.commitEpoch();
            }
        }
        assertStartupFails("m1", "fabric server recover --data " + cluster.dataDirectory("m1") + " --yes");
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
        TestCluster.issueToken(restarted, NodeRole.PEER, 1);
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

        String error = assertStartupFails("m2", "recovered without this manager (cluster epoch 2");
        assertTrue(error.contains("local epoch 1"), error);
        assertEquals(1, recovered.fabric().log().status().voters().size());
        assertEquals(1, view(recovered).nodes().size());
    }

    /**
     * Tests that a joining manager saves the other managers' addresses before opening its Raft log. Even without
     * replicated state, it must be able to detect a disaster recovery that excluded it.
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
            return ReplicatedLogFactory.overTcp(config);
        };

        cluster.join("m2", TestCluster.issueToken(first, NodeRole.MGMT, 1), TestCluster.environment(recordingFactory));

        String api = api(first);
        assertTrue(
                savedAddresses.get(0).contains("\"" + api + "\""), "expected " + savedAddresses + " to contain " + api);
    }

    @Test
    void managerRemovedWhileDownFailsToStart() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, NodeRole.MGMT, 2);
        ManagerServer second = cluster.join("m2", token);
        ManagerServer third = cluster.join("m3", token);
        third.close();
        TestCluster.submit(second, new RemoveNode(third.self().id(), "test"));

        assertStartupFails("m3", "was removed from the cluster");
    }

    /**
     * Tests that a manager refuses to start without its Raft log. A voter with an empty log would lose the votes and
     * entries that it had acknowledged.
     */
    @Test
    void managerWithMissingLogFailsToStart() throws Exception {
        ManagerServer first = cluster.init("m1");
        cluster.joinManager("m2", first).close();
        TestPeer.deleteRecursively(cluster.dataDirectory("m2").resolve("raft"));

        assertStartupFails("m2", "the Raft log is missing");
        assertFalse(Files.exists(cluster.dataDirectory("m2").resolve("raft")));
        assertOneLineFailure(IOException.class, "the Raft log is missing", () -> open("m2"));
    }

    @Test
    void managerRejoinsWithNewIdAfterDiskLoss() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, NodeRole.MGMT, 3);
        cluster.join("m2", token);
        ManagerServer third = cluster.join("m3", token);
        third.close();
        TestPeer.deleteRecursively(cluster.dataDirectory("m3"));
        cluster.operatorClient("m1").call("DELETE", "/v1/nodes/m3", null, Void.class);

        ManagerServer restarted = cluster.joinManager("m3", first);

        assertNotEquals(third.self().id(), restarted.self().id());
        assertEquals(new NodeName("m3"), restarted.self().name());
    }

    @Test
    void cloneOfRunningManagerFailsToStart() throws Exception {
        cluster.init("m1").close();
        Path copy = cluster.dataDirectory("copy");
        copy(cluster.dataDirectory("m1"), copy);
        cluster.run("m1");

        Executable runCopy = () -> ManagerServer.run(copy, TestCluster.settings("m1"), TestCluster.environment());
        assertOneLineFailure(IOException.class, "was copied from the manager running at", runCopy);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> tree = Files.walk(from)) {
            for (Path path : tree.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
    }

    @Test
    void joinPersistsCurrentEpoch() throws Exception {
        ManagerServer first = cluster.init("m1");
        first.close();
        recover("m1");
        ManagerServer restarted = cluster.run("m1");
        cluster.joinManager("m2", restarted).close();

        try (DataDirectory directory = DataDirectory.open(cluster.dataDirectory("m2"))) {
            assertEquals(new DataDirectory.EpochState(2, true, null), directory.epoch());
            IdentityStore node = directory.identityStore();
            assertTrue(node.hasJoined());
            assertNull(directory.epoch().pendingRecovery());
        }
    }
}
