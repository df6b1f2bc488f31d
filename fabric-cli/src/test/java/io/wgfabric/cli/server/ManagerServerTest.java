package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.manager.internal.rest.FaultInjectingLog;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.ReplicatedLogFactory;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestHttpServerFactory;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.netmap.SignedNetmapDelta;
import io.wgfabric.protocol.internal.node.AgentLauncher;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(90)
@Tag("slow")
class ManagerServerTest extends ClusterTestBase {
    @Test
    void restartedManagerSendsTheChangesThatItMissedAsADelta() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        ManagerServer third = cluster.joinManager("m3", first);
        LocalNodeStore peer = cluster.joinPeer("p1", third).store();
        String query = "?epoch=1&revision="
                + peer.restoreNetmap(InstantSource.system()).revision() + "&signer="
                + cluster.keyring(first).signer().id();
        third.close();
        cluster.joinPeer("missed", first);
        second.close();
        first.close();

        var awaitsQuorum = new CountDownLatch(1);
        var environment = new ManagerDependencies(
                TestHttpServerFactory.DEFAULT,
                ReplicatedLogFactory::overTcp,
                AgentLauncher::load,
                InstantSource.system(),
                progress -> awaitsQuorum.countDown());
        var restarted = CompletableFuture.supplyAsync(unchecked(() -> cluster.run("m3", environment)));
        var unused = restarted.whenComplete((server, failure) -> awaitsQuorum.countDown());
        awaitsQuorum.await();
        cluster.run("m1");

        try (ControlPlaneClient client = NodeClientFactory.of(peer, List.of(api(restarted.get())));
                var watch = new BufferedReader(
                        new InputStreamReader(client.openStream("/v1/watch" + query), StandardCharsets.UTF_8))) {
            String update = watch.lines()
                    .skip(1)
                    .filter(line -> !line.equals(NetmapStreamClient.KEEPALIVE))
                    .findFirst()
                    .orElseThrow();
            assertTrue(SignedNetmapDelta.hasDeltaFraming(update) && update.contains("missed"), update);
        }
    }

    @Test
    void restartedManagerPublishesNewAddress() throws Exception {
        ManagerServer server = cluster.init("m1");
        server.close();
        ServerSettings newSettings = TestCluster.settings("m1");

        try (ManagerServer restarted =
                ManagerServer.run(cluster.dataDirectory("m1"), newSettings, TestCluster.environment())) {
            String api = "127.0.0.1:" + newSettings.port();
            await().until(() -> restarted.self().services() != null
                    && restarted.self().services().api().equals(api));
            assertEquals(newSettings, ManagerServer.settings(cluster.dataDirectory("m1")));
        }
    }

    @Test
    void removedManagerStops() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);

        cluster.operatorClient("m1").call("DELETE", "/v1/nodes/m2", null, Void.class);

        assertTrue(second.awaitStop());
        await().until(() -> first.fabric().log().status().voters().size() == 1);
    }

    @Test
    void partitionedManagerDetectsRemovalAndStops() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, NodeRole.MGMT, 2);
        cluster.join("m2", token);
        AtomicBoolean partitioned = new AtomicBoolean();

        ManagerServer third = cluster.join("m3", token, partitionableEnvironment(partitioned));
        partitioned.set(true);
        await().until(() -> third.fabric().log().status().connected().size() == 1);

        cluster.operatorClient("m1").call("DELETE", "/v1/nodes/m3", null, Void.class);

        assertTrue(third.awaitStop());
        assertEquals(
                3, view(third).nodes().size(), "the partitioned manager should not have replicated its own removal");
    }

    @Test
    void managerThatMissedDemotionStopsOnceLeaderExists() throws Exception {
        List<FaultInjectingLog> logs = new ArrayList<>();
        try (ManagerServer first = cluster.init("m1", faultInjectingEnvironment(logs))) {
            ManagerServer second = cluster.join(
                    "m2", TestCluster.issueToken(first, NodeRole.MGMT, 1), faultInjectingEnvironment(logs));
            FutureTask<Boolean> stopResult = new FutureTask<>(second::awaitStop);
            new Thread(stopResult).start();
            logs.get(1).fallBehind();
            cluster.operatorClient("m1").call("DELETE", "/v1/nodes/m2", null, Void.class);
            await().until(() -> first.fabric().log().status().voters().size() == 1);

            logs.get(0).loseLeader();
            assertThrows(
                    TimeoutException.class,
                    () -> stopResult.get(15, TimeUnit.SECONDS),
                    "the removed manager should keep running while its vote may be needed");
            logs.get(0).restoreQuorum();

            assertTrue(
                    stopResult.get(30, TimeUnit.SECONDS),
                    "the removed manager should stop once it is no longer needed");
            assertEquals(1, view(second).nodes().size(), "the removed manager should have applied its own removal");
        }
    }

    @Test
    void removedManagerThatStillVotesReturnsToCompleteItsRemoval() throws Exception {
        AtomicBoolean partitioned = new AtomicBoolean();
        ManagerServer first = cluster.init("m1", partitionableEnvironment(partitioned));
        ManagerServer second = cluster.joinManager("m2", first);
        var unused = first.fabric()
                .onTransition(transition -> partitioned.compareAndSet(
                        false, transition.after().managers().size() == 1));

        ControlPlaneClient client = cluster.operatorClient("m1").forManagers(api(first));
        String path = "/v1/nodes/" + second.self().id();
        assertFailure(
                ControlPlaneException.class, "still has its vote", () -> client.call("DELETE", path, null, Void.class));
        second.close();
        partitioned.set(false);

        try {
            assertTrue(cluster.run("m2").awaitStop());
        } catch (IOException e) {
            // It never serves if it has applied its removal by then.
            assertTrue(String.valueOf(e.getMessage()).contains("this manager was removed"), e.toString());
        }
        cluster.joinPeer("p1", first);
        assertEquals(1, first.fabric().log().status().voters().size());
    }

    private static ManagerDependencies partitionableEnvironment(AtomicBoolean partitioned) {
        return TestCluster.environment(config -> ReplicatedLogFactory.overTcp(new ReplicatedLogFactory.LogConfig(
                config.cluster(),
                config.epoch(),
                config.self(),
                config.bind(),
                config.advertised(),
                config.directory(),
                config.managers(),
                config.tls(),
                chain -> partitioned.get()
                        ? Optional.empty()
                        : config.identities().apply(chain),
                config.memberAccess(),
                config.sourceFilter())));
    }

    private static ManagerDependencies faultInjectingEnvironment(List<FaultInjectingLog> logs) {
        return TestCluster.environment(config -> {
            FaultInjectingLog log = new FaultInjectingLog(ReplicatedLogFactory.overTcp(config));
            logs.add(log);
            return log;
        });
    }

    @Test
    void secretFilesAreOwnerOnly() throws Exception {
        cluster.init("m1");

        for (String secret : List.of("sealing.key", "operator.json", "node/tls.key", "node/wireguard.json", "lock")) {
            assertEquals("rw-------", permissions(secret), secret);
        }
        for (String directory : List.of("", "node", "raft")) {
            assertEquals("rwx------", permissions(directory), directory);
        }
    }

    private String permissions(String file) throws IOException {
        Path path = cluster.dataDirectory("m1").resolve(file);
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    private static ManagerServer init(Path directory, ServerSettings settings) throws IOException {
        return ManagerServer.init(directory, settings, TestCluster.pools(), TestCluster.environment());
    }

    @Test
    void rejectedJoinLeavesNoFiles() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, NodeRole.MGMT, 1);
        String altered = token.substring(0, token.length() - 6) + "AAAAAA";

        ControlPlaneException error = assertThrows(ControlPlaneException.class, () -> cluster.join("m2", altered));

        assertEquals("token-malformed", error.slug());
        assertFalse(Files.exists(cluster.dataDirectory("m2")));
        assertEquals(1, view(first).nodes().size());
    }

    @Test
    void rejectsPeerTokenForManagerJoin() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, NodeRole.PEER, 1);

        ControlPlaneException error = assertThrows(ControlPlaneException.class, () -> cluster.join("m2", token));

        assertEquals("token-wrong-role", error.slug());
        assertFalse(Files.exists(cluster.dataDirectory("m2")));
    }

    @Test
    void detectsPortConflictBeforeWritingFiles() throws Exception {
        ServerSettings settings = TestCluster.settings("m1");
        try (ServerSocket occupied = new ServerSocket(settings.port(), 1, InetAddress.getLoopbackAddress())) {
            String port = "TCP port " + occupied.getLocalPort();
            assertFailure(IOException.class, port, () -> init(cluster.dataDirectory("m1"), settings));
        }
        assertFalse(Files.exists(cluster.dataDirectory("m1")));
    }

    @Test
    void initRejectsExistingDataDirectory() throws Exception {
        cluster.init("m1").close();

        assertFailure(IOException.class, "fabric server run", () -> cluster.init("m1"));
        assertTrue(Files.exists(cluster.dataDirectory("m1").resolve("settings.json")));
    }

    /** Creates the data directory of a manager that was killed during initialization. */
    private void simulateInterruptedInit(String name) throws Exception {
        cluster.init(name).close();
        for (String fileName : List.of("settings.json", "operator.json", "managers.json")) {
            Files.deleteIfExists(cluster.dataDirectory(name).resolve(fileName));
        }
    }

    @Test
    void interruptedInitCanBeRetried() throws Exception {
        simulateInterruptedInit("m1");
        String oldIdentity = Files.readString(cluster.dataDirectory("m1").resolve("node/node.json"));

        ManagerServer restarted = cluster.init("m1");

        assertEquals(1, view(restarted).nodes().size());
        assertNotEquals(
                oldIdentity, Files.readString(cluster.dataDirectory("m1").resolve("node/node.json")));
    }

    @Test
    void initDoesNotOverwriteManagerWithMissingSettings() throws Exception {
        cluster.init("m1").close();
        Path dataDirectory = cluster.dataDirectory("m1");
        Files.delete(dataDirectory.resolve("settings.json"));
        Files.writeString(dataDirectory.resolve("managers.json"), "{}");

        assertFailure(IOException.class, "settings.json is missing", () -> cluster.init("m1"));
        assertTrue(Files.exists(dataDirectory.resolve("raft")));
        assertTrue(Files.exists(dataDirectory.resolve("node/node.json")));
    }

    @Test
    void preservesPendingJoin() throws Exception {
        Path node = Files.createDirectories(cluster.dataDirectory("m1").resolve("node"));
        Files.writeString(node.resolve("pending-join.json"), "{}");

        try (DataDirectory directory = DataDirectory.create(cluster.dataDirectory("m1"))) {
            assertFalse(directory.identityStore().hasJoined());
        }
        assertTrue(Files.exists(node.resolve("pending-join.json")));
    }

    @Test
    void stopsAndReportsCauseWhenReplicaHalts() throws Exception {
        List<FaultInjectingLog> logs = new ArrayList<>();
        try (ManagerServer server = cluster.init("m1", faultInjectingEnvironment(logs))) {
            logs.get(0).halt(new IOException("no space left"));

            assertFalse(server.awaitStop());
            assertEquals(
                    "no space left", Objects.requireNonNull(server.haltCause()).getMessage());
        }
        assertTrue(Files.exists(cluster.dataDirectory("m1").resolve("settings.json")));
    }

    @Test
    void rejectsWritesAndMarksReadsStaleWithoutQuorum() throws Exception {
        List<FaultInjectingLog> logs = new ArrayList<>();
        try (ManagerServer server = cluster.init("m1", faultInjectingEnvironment(logs))) {
            logs.get(0).loseQuorum("a majority of the managers is unreachable");
            for (String[] readCommand :
                    new String[][] {{"node", "list"}, {"node", "show", "m1"}, {"token", "list"}, {"audit"}}) {
                CapturedCliResult read = CapturedCliResult.executeIn(cluster.dataDirectory("m1"), readCommand);
                assertExitCode(0, read);
                assertTrue(read.err().startsWith("fabric: warning: this response may be stale"), read.err());
                assertEquals(1, read.err().lines().count());
            }
            long startNanos = System.nanoTime();

            CapturedCliResult write =
                    CapturedCliResult.executeIn(cluster.dataDirectory("m1"), "token", "create", "--role", "peer");
            assertExitCode(1, write);
            assertEquals(
                    "fabric: a majority of the managers is unreachable; if"
                            + " the unreachable managers are permanently lost, recover the cluster with 'fabric server recover'",
                    write.err().strip());
            assertTrue(
                    System.nanoTime() - startNanos < Duration.ofSeconds(5).toNanos(),
                    "the write should fail within 5 s instead of being retried");
            assertEquals("m1", server.settings().name());
        }
    }

    @Test
    void joinWaitsForLeader() throws Exception {
        List<FaultInjectingLog> logs = new ArrayList<>();
        try (ManagerServer server = cluster.init("m1", faultInjectingEnvironment(logs))) {
            String token = TestCluster.issueToken(server, NodeRole.PEER, 1);
            FaultInjectingLog log = logs.get(0);
            log.loseQuorum("a majority of the managers is unreachable");
            CompletableFuture<TestPeer> joining =
                    CompletableFuture.supplyAsync(unchecked(() -> TestPeer.join(cluster.dataDirectory("p1"), token)));
            await().until(() -> log.rejectionCount() > 2);
            log.restoreQuorum();

            assertEquals(
                    "p1",
                    joining.get(60, TimeUnit.SECONDS).store().identity().name().text());
            assertEquals(2, view(server).nodes().size());
        }
    }

    @Test
    void rejectsDataDirectoryInUse() throws Exception {
        cluster.init("m1");

        assertFailure(IOException.class, "in use", () -> runFirstManagerAs("m1"));
    }

    private void runFirstManagerAs(String name) throws IOException {
        ManagerServer.run(cluster.dataDirectory("m1"), TestCluster.settings(name), TestCluster.environment());
    }

    @Test
    void failsIfDataDirectoryCannotBeCreated() throws Exception {
        Path file = Files.writeString(root.resolve("file"), "not a directory");

        assertThrows(IOException.class, () -> init(file.resolve("data"), TestCluster.settings("m1")));
    }

    @Test
    void failedInitRemovesOnlyItsOwnFiles() throws Exception {
        Path dataDirectory = cluster.dataDirectory("m1");
        Files.createDirectory(dataDirectory);
        Files.writeString(dataDirectory.resolve("mine.txt"), "unrelated file");

        ManagerDependencies broken = TestCluster.environment(config -> {
            throw new IllegalStateException("simulated log failure");
        });
        assertThrows(IllegalStateException.class, () -> cluster.init("m1", broken));

        try (Stream<Path> remaining = Files.list(dataDirectory)) {
            assertEquals(List.of(dataDirectory.resolve("mine.txt")), remaining.toList());
        }
    }

    @Test
    void rejectsNameChangeOnRestart() throws Exception {
        cluster.init("m1").close();

        assertThrows(IOException.class, () -> runFirstManagerAs("m9"));
        assertEquals("m1", ManagerServer.settings(cluster.dataDirectory("m1")).name());
    }
}
