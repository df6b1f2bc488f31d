package io.wgfabric.manager;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command;
import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicationEngine;
import io.wgfabric.core.replica.FabricStateReplica;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.jgroups.JGroupsEngine;
import io.wgfabric.manager.server.ManagerApiClientFactory;
import io.wgfabric.manager.storage.DataDirectory;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jgroups.JChannel;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.protocols.SHARED_LOOPBACK_PING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.NO_DUPES;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests embedded managers that replicate with jgroups-raft. */
@Tag("integration")
class JGroupsManagerTest extends EmbeddedManagerTestBase {
    private static final Actor APPLICATION = Actor.application("test");

    private EmbeddedManager start(int number, String disk, ReplicationEngine engine) throws IOException {
        return start(member(number, disk, allMembers, SECRET).engine(engine));
    }

    private EmbeddedManager start(int number) throws IOException {
        return start(number, "disk", JGroupsEngine.tcp());
    }

    private static FabricStateReplica replica(EmbeddedManager manager) {
        return (FabricStateReplica) awaitReady(manager).fabric();
    }

    private static NodeId nodeId(EmbeddedManager manager) {
        return new NodeId(replica(manager).log().status().self());
    }

    private static RequestId newRequest() {
        return new RequestId(UUID.randomUUID().toString());
    }

    /** Creates a join token, retrying during an election. */
    private static TokenId createToken(EmbeddedManager manager) {
        RequestId request = newRequest();
        return await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(e -> e.getCause() instanceof UnavailableException)
                .until(
                        () -> awaitReady(manager)
                                .tokens()
                                .issue(
                                        APPLICATION,
                                        request,
                                        CreateTokenRequest.builder().build())
                                .toCompletableFuture()
                                .join()
                                .token()
                                .id(),
                        id -> true);
    }

    /** Checks that the managers share a state, and that each knows all voters by their node IDs. */
    private static void assertOneCluster(List<EmbeddedManager> managers) {
        Set<String> nodeIds =
                managers.stream().map(manager -> nodeId(manager).text()).collect(Collectors.toSet());
        TokenId token = createToken(managers.get(1));
        for (EmbeddedManager manager : managers) {
            await().atMost(TIMEOUT)
                    .until(() -> replica(manager).view().token(token).isPresent());
            RaftMemberStatus status = replica(manager).log().status();
            assertEquals(nodeIds, status.voters());
            assertEquals(nodeIds.size(), replica(manager).view().managers().size());
        }
    }

    private static void assertRejected(CompletionStage<?> operation) {
        Throwable cause = assertThrows(CompletionException.class, operation.toCompletableFuture()::join)
                .getCause();
        String message = String.valueOf(
                assertInstanceOf(CommandRejectedException.class, cause).getMessage());
        assertTrue(message.contains("fixed member list"), message);
    }

    @Test
    void keepsOneClusterAcrossStartOrderRestartAndDiskLoss() throws IOException {
        EmbeddedManager third = start(3);
        EmbeddedManager first = start(1);
        awaitStartingDetail(first, network + "2:7443 is not responding");
        EmbeddedManager second = start(2);
        assertOneCluster(List.of(first, second, third));
        ClusterId cluster = clusterOf(first);
        NodeId lostIdentity = nodeId(first);

        // Only the first two members have this write, and then the first loses its disk.
        stop(third);
        TokenId token = createToken(first);
        stopAll();
        third = start(3);
        first = start(1, "new-disk", JGroupsEngine.tcp());
        awaitStartingDetail(third, "waiting for a majority");
        awaitStartingDetail(first, "cannot join or create a cluster");
        assertFalse(Files.exists(directory.resolve("new-disk1/raft")), "an empty log must not vote");

        second = start(2);
        assertOneCluster(List.of(first, second, third));
        assertEquals(cluster, clusterOf(first));
        assertNotEquals(lostIdentity, nodeId(first));
        assertTrue(replica(first).view().token(token).isPresent());
    }

    @Test
    void bootstrapConvergesWhenInterruptedAfterEveryCommand() throws IOException {
        EmbeddedManager second = start(2);
        EmbeddedManager third = start(3);
        // The commands create the cluster, add its first manager and raise the feature level.
        for (int command = 0; command < 3; command++) {
            CrashingEngine engine = new CrashingEngine();
            EmbeddedManager interrupted = start(1, "disk", engine);
            await().atMost(TIMEOUT).until(engine.crashed::isDone);
            stop(interrupted);
        }
        EmbeddedManager first = start(1);

        assertOneCluster(List.of(first, second, third));
        assertEquals(
                FeatureLevels.LATEST,
                replica(first).view().cluster().orElseThrow().level());
        ManagerApiClientFactory.forOperator(DataDirectory.operatorFile(directory.resolve("disk1")))
                .call("GET", "/v1/tokens", null, String.class);
    }

    /** An engine whose log commits one command, does not report the outcome, and fails all later ones. */
    private static final class CrashingEngine implements ReplicationEngine {
        private final ReplicationEngine engine = JGroupsEngine.tcp();
        final CompletableFuture<Boolean> crashed = new CompletableFuture<>();

        @Override
        public String name() {
            return engine.name();
        }

        @Override
        public Supplier<ReplicatedLog> configure(Config config) {
            Supplier<ReplicatedLog> logs = engine.configure(config);
            return () -> intercept(logs.get());
        }

        private ReplicatedLog intercept(ReplicatedLog log) {
            return (ReplicatedLog) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {ReplicatedLog.class},
                    (proxy, method, arguments) -> method.getName().equals("append")
                            ? append(log, (byte[]) arguments[0])
                            : method.invoke(log, arguments));
        }

        private CompletionStage<byte[]> append(ReplicatedLog log, byte[] command) {
            CompletionStage<byte[]> committed = crashed.isDone()
                    ? CompletableFuture.completedFuture(command)
                    : log.append(command, FabricStateReplica.TIMEOUT);
            return committed.thenApply(outcome -> {
                crashed.complete(true);
                throw new IllegalStateException("simulated crash");
            });
        }
    }

    @Test
    void runsOnApplicationChannelsAndRejectsMembershipChanges() throws Exception {
        List<JChannel> channels = new ArrayList<>();
        try {
            List<EmbeddedManager> managers = new ArrayList<>();
            for (int number = 1; number <= allMembers.size(); number++) {
                JChannel channel = new JChannel(
                        new SHARED_LOOPBACK(),
                        new SHARED_LOOPBACK_PING(),
                        new MERGE3(),
                        new FD_ALL3(),
                        new NAKACK2(),
                        new UNICAST3(),
                        new STABLE(),
                        new NO_DUPES(),
                        new GMS().setJoinTimeout(500).printLocalAddress(false),
                        new FRAG2());
                channels.add(channel);
                managers.add(start(number, "disk", JGroupsEngine.onChannel(channel)));
                channel.connect(network);
            }
            assertOneCluster(managers);

            FabricStateReplica fabric = replica(managers.get(0));
            NodeId other = nodeId(managers.get(2));
            int tokens = fabric.view().tokens().size();
            assertRejected(managers.get(0)
                    .fabric()
                    .tokens()
                    .issue(APPLICATION, newRequest(), CreateTokenRequest.of(NodeRole.MGMT, Duration.ofHours(1), 1)));
            for (Command command :
                    List.of(new Command.RemoveNode(other, "test"), new Command.QuarantineNode(other, "test", null))) {
                assertRejected(
                        fabric.submit(APPLICATION, newRequest(), command).thenApply(outcome -> outcome.orThrow()));
            }
            FabricStateView view = fabric.freshView().toCompletableFuture().join();
            assertEquals(tokens, view.tokens().size());
            assertTrue(view.node(other).orElseThrow().isActive());

            // A member whose channel stays connected is replaced after losing its disk.
            stop(managers.get(0));
            managers.set(0, start(1, "new-disk", JGroupsEngine.onChannel(channels.get(0))));
            assertOneCluster(managers);

            stopAll();
            assertTrue(channels.stream().allMatch(JChannel::isConnected), "the application owns its channel");
        } finally {
            stopAll();
            channels.forEach(JChannel::close);
        }
    }

    @Test
    void refusesDataDirectoryOfOtherEngineOrMemberList() throws IOException {
        List<String> alone = allMembers.subList(0, 1);
        clusterOf(start(member(1, "built-in", alone, SECRET)));
        stopAll();
        ClusterId cluster = clusterOf(start(member(1, "jgroups", alone, SECRET).engine(JGroupsEngine.tcp())));
        stopAll();

        awaitStartingDetail(
                start(member(1, "jgroups", alone, SECRET)), "belongs to the jgroups-raft replication engine");
        stopAll();
        awaitStartingDetail(
                start(member(1, "built-in", alone, SECRET).engine(JGroupsEngine.tcp())),
                "belongs to the built-in replication engine");
        stopAll();
        awaitStartingDetail(start(1, "jgroups", JGroupsEngine.tcp()), "cannot change its members");
        stopAll();
        // Quorum recovery, restore and 'fabric server' all open the directory in one of these ways.
        Path jgroups = directory.resolve("jgroups1");
        for (Executable operation :
                List.<Executable>of(() -> DataDirectory.open(jgroups), () -> DataDirectory.create(jgroups))) {
            IOException refusal = assertThrows(IOException.class, operation);
            assertTrue(refusal.toString().contains("requires the built-in engine"), refusal::toString);
        }

        assertEquals(
                cluster, clusterOf(start(member(1, "jgroups", alone, SECRET).engine(JGroupsEngine.tcp()))));
    }

    @Test
    void clusterDoesNotAdmitMemberWithAnotherMemberList() throws IOException {
        EmbeddedManager first =
                start(member(1, "disk", allMembers.subList(0, 1), SECRET).engine(JGroupsEngine.tcp()));
        awaitReady(first);

        awaitStartingDetail(start(2), "member list mismatch");

        assertEquals(1, replica(first).view().managers().size());
        assertFalse(Files.exists(directory.resolve("disk2/raft")), "the directory must accept the corrected list");
    }

    @Test
    void statusSaysWhyRestartedMemberCannotReplicate() throws IOException {
        List<String> pair = allMembers.subList(0, 2);
        EmbeddedManager first = start(member(1, "disk", pair, SECRET).engine(JGroupsEngine.tcp()));
        EmbeddedManager second = start(member(2, "disk", pair, SECRET).engine(JGroupsEngine.tcp()));
        assertOneCluster(List.of(first, second));
        stop(second);

        try (ServerSocket occupied = new ServerSocket(7800, 1, InetAddress.getByName(network + 2))) {
            second = start(member(2, "disk", pair, SECRET + "typo").engine(JGroupsEngine.tcp()));
            awaitStartingDetail(second, "cannot listen on port " + occupied.getLocalPort() + " of " + network + 2);
        }
        awaitStartingDetail(second, "same configuration and secret");
    }

    @Test
    void errorDuringStartupReleasesTheDataDirectory() throws IOException {
        List<String> alone = allMembers.subList(0, 1);
        ReplicationEngine broken = new ReplicationEngine() {
            @Override
            public String name() {
                return JGroupsEngine.tcp().name();
            }

            @Override
            public Supplier<ReplicatedLog> configure(Config config) {
                return () -> {
                    throw new NoClassDefFoundError("simulated");
                };
            }
        };
        EmbeddedManager failed = start(member(1, "disk", alone, SECRET).engine(broken));
        assertThrows(CompletionException.class, () -> awaitReady(failed));
        stop(failed);

        awaitReady(start(member(1, "disk", alone, SECRET).engine(JGroupsEngine.tcp())));
    }

    @Test
    void runsOnXmlStack() throws IOException {
        Path stack = Files.writeString(directory.resolve("raft.xml"), """
                <config xmlns="urn:org:jgroups">
                  <SHARED_LOOPBACK diag.enabled="false"/>
                  <SHARED_LOOPBACK_PING/>
                  <MERGE3/>
                  <FD_ALL3/>
                  <pbcast.NAKACK2/>
                  <UNICAST3/>
                  <pbcast.STABLE/>
                  <raft.NO_DUPES/>
                  <pbcast.GMS join_timeout="500" print_local_addr="false"/>
                </config>
                """);
        ReplicationEngine engine = JGroupsEngine.onStack(stack.toString());

        assertOneCluster(List.of(start(1, "disk", engine), start(2, "disk", engine), start(3, "disk", engine)));
    }

    @Test
    void membersWithDifferentEnginesDoNotBootstrap() throws IOException {
        List<String> pair = allMembers.subList(0, 2);
        EmbeddedManager first = start(member(1, "disk", pair, SECRET).engine(JGroupsEngine.tcp()));
        start(member(2, "disk", pair, SECRET));
        awaitStartingDetail(first, "replication engine mismatch");
    }
}
