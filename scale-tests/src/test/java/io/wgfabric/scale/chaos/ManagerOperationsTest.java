package io.wgfabric.scale.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.RestClient;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector.BlockedLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Does to real manager processes what operators, hypervisors and schedulers do to them. Requires root, nft, e2fsprogs
 * and socat. {@code -Dfabric.launcher=FILE} tests another build.
 */
@Tag("managers")
final class ManagerOperationsTest {
    /** The time within which a quarantine must take effect, and a cluster must accept writes again. */
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    /** Twice the time after which a manager without a leader has asked the others whether it was removed. */
    private static final Duration OBSERVATION = Duration.ofSeconds(24);

    private static final Duration DNS_DELAY = Duration.ofSeconds(15);

    private final LinkFaultInjector links = new LinkFaultInjector();

    @AutoClose
    @SuppressWarnings("NullAway.Init") // each test starts the cluster that it needs
    private ClusterDriver cluster;

    @Test
    void quarantineTakesEffectDespiteHungDisks() {
        cluster = builder().startEmpty();
        NodeDriver leader = startFirstManager(true);
        List<NodeDriver> others = List.of(joinManager(), joinManager());
        NodeDriver intruder = joinPeer(false);
        NodeDriver hungPeer = joinPeer(true);
        NodeDriver servedByLeader = cluster.createNode(NodeRole.PEER);
        List<BlockedLink> blocked = block(servedByLeader, others);
        launchPeer(servedByLeader);
        Await.until("the peer to stream from the leader", () -> servedByLeader.reaches(intruder.v4()));
        links.unblock(blocked);

        List<NodeDriver> targets = List.of(leader, servedByLeader, hungPeer);
        List<Address> addresses = targets.stream().map(NodeDriver::v4).toList();
        Await.until(
                "direct tunnels",
                () -> intruder.unreachable(addresses).isEmpty()
                        && targets.stream().allMatch(node -> node.isDirect(intruder) && intruder.isDirect(node)));
        // Without its agent, the node does not take its own tunnels down.
        intruder.kill();
        assertEquals(Set.of(), intruder.unreachable(addresses));
        assertEquals(leader.name(), status(others.get(0)).at("/leader/name").asString());

        DiskFaultInjector.whileFrozen(
                leader.host(),
                () -> DiskFaultInjector.whileFrozen(hungPeer.host(), () -> {
                    long start = System.nanoTime();
                    awaitSuccess(
                            others.get(0),
                            "POST",
                            "/v1/nodes/" + intruder.name() + "/quarantine",
                            Map.of("reason", "test"));
                    Await.until(
                            "the quarantine to take effect",
                            DEADLINE.minus(Durations.since(start)),
                            () -> targets.stream()
                                    .allMatch(node -> node.allowedIps(intruder).isEmpty()));
                    System.out.println("The quarantine took effect after "
                            + Durations.since(start).toMillis() + " ms");
                    assertEquals(Set.copyOf(addresses), intruder.unreachable(addresses));
                    for (String probe : List.of("/healthz", "/readyz")) {
                        assertContains(send(leader, "GET", probe, null).body(), "stalled");
                    }
                    assertContains(leader.machine().output(), "has not completed; check the disk");
                    assertEquals("unreachable", roleOf(leader, others.get(0)));
                }));

        Await.until(
                "the manager to serve again",
                DEADLINE,
                () -> send(leader, "GET", "/readyz", null).status() == 200);
        awaitWrite(leader);
    }

    @Test
    void oldDiskEvictsNobodyAndStopsWhenItMeetsAnotherManager() {
        cluster = builder().startEmpty();
        NodeDriver old = startFirstManager(true);
        DiskFaultInjector.takeSnapshot(old.host());
        NodeDriver m2 = joinManager();
        NodeDriver m3 = joinManager();
        NodeDriver peer = joinPeer(false);
        String acknowledged = awaitWrite(m2).path("id").asString();

        old.host().powerOff();
        DiskFaultInjector.rollBack(old.host());
        blockReplication(old);
        old.restart();
        long realRevision = status(m2).path("revision").asLong();
        Await.until("the old disk to overtake the cluster", () -> {
            var unused = awaitWrite(old);
            return status(old).path("revision").asLong() > realRevision + 10;
        });

        // Only the old disk is left to answer them.
        m3.kill();
        assertFalse(
                Await.poll(OBSERVATION, () -> !m2.isRunning() || !peer.isRunning()),
                () -> m2.tailOutput(1) + " " + peer.tailOutput(1));

        unblockReplication(old);
        assertEquals(1, awaitExit(old));
        assertContains(lastLine(old), "old copy", "keep the data directory");
        blockReplication(old);
        old.relaunch();
        assertEquals(1, awaitExit(old));
        assertContains(lastLine(old), "old copy");

        m3.restart();
        assertContains(awaitSuccess(m3, "GET", "/v1/tokens", null).toString(), acknowledged);
        Await.until(
                "the peer to be online",
                () -> send(m2, "GET", "/v1/nodes/" + peer.name(), null).body().contains("\"online\""));
    }

    @ParameterizedTest
    @CsvSource({"m1,m1", "m1,m2", "m2,m1", "m2,m2"})
    void removedManagerCanBeStoppedAsSoonAsTheApiAnswers(String removedName, String servedBy) {
        List<NodeDriver> managers = startManagers(2);
        NodeDriver removed = cluster.node(removedName);
        NodeDriver survivor = managers.get(1 - managers.indexOf(removed));
        String id = status(removed).at("/manager/id").asString();

        assertEquals(
                204,
                send(cluster.node(servedBy), "DELETE", "/v1/nodes/" + id, null).status());
        removed.local().process().destroyForcibly();

        awaitWrite(survivor);
    }

    @Test
    void quarantinedVoterReconnectsAndCanBeReleased() {
        List<NodeDriver> managers = startManagers(3);
        NodeDriver m1 = managers.get(0);
        NodeDriver m2 = managers.get(1);
        managers.get(2).kill();
        Await.until("the loss to be noticed", () -> roleOf(managers.get(2), m1).equals("unreachable"));
        awaitSuccess(m1, "POST", "/v1/nodes/m2/quarantine", Map.of("reason", "test"));

        m2.kill();
        m2.relaunch();

        awaitSuccess(m1, "POST", "/v1/nodes/m2/release", null);
        m2.awaitReady();
        awaitWrite(m2);
    }

    @Test
    void managersReconnectAfterSwappingAddressesBehindTheirNames() {
        cluster = builder().withoutTunnels().startEmpty();
        List<NodeDriver> managers = Stream.generate(() -> cluster.createNode(NodeRole.MGMT))
                .limit(3)
                .toList();
        publishNames(managers);
        for (NodeDriver manager : managers) {
            manager.launch(
                    manager.equals(managers.get(0)) ? null : token("mgmt"), "--advertise", manager.name() + ".test");
            manager.awaitReady();
        }
        NodeDriver m2 = managers.get(1);
        NodeDriver m3 = managers.get(2);
        Await.until("all managers to be connected", () -> roleOf(m3, m2).equals("follower"));

        List.of(m2, m3).forEach(NodeDriver::kill);
        cluster.network().swapAddresses(m2.host(), m3.host());
        List.of(m2, m3).forEach(NodeDriver::relaunch);
        Await.sleep(DNS_DELAY);
        publishNames(managers);

        // The JVM caches an address for 30 s.
        Await.until(
                "the two managers to reconnect",
                DEADLINE.plusSeconds(30),
                () -> Set.of("leader", "follower").contains(roleOf(m3, m2)));
        managers.get(0).kill();
        awaitWrite(m2);
    }

    @Test
    void secondManagerThatFailsToStartDoesNotStopTheFirst() {
        NodeDriver m1 = startManagers(1).get(0);
        NodeDriver m2 = cluster.createNode(NodeRole.MGMT);
        blockReplication(m2);
        m2.launch(token("mgmt"));
        Await.until(
                "the manager to be admitted",
                () -> Files.exists(m2.local().dataDirectory().resolve("raft")));
        var unused = m2.local().spawnPiped(List.of("socat", "TCP-LISTEN:7443,fork", "/dev/null"));
        Await.until("its API port to be taken", () -> m2.run("ss", "-ltn").out().contains(":7443"));
        unblockReplication(m2);

        assertEquals(1, awaitExit(m2));

        awaitWrite(m1);
    }

    @Test
    void secondManagerVotesOnlyOnceItRunsAndWarnsWhenItStops() {
        NodeDriver m1 = startManagers(1).get(0);
        NodeDriver m2 = cluster.createNode(NodeRole.MGMT);
        m2.launch(token("mgmt"), "--setup-only");
        assertEquals(0, awaitExit(m2));
        awaitWrite(m1);

        m2.restart();
        Await.until("the manager to vote", () -> status(m2).path("voters").size() == 2);
        assertContains(m1.machine().runProgram(List.of("doctor")).out(), "two managers tolerate no failure");

        m2.local().process().destroy();
        assertEquals(0, awaitExit(m2));
        assertContains(m2.machine().output(), "the other managers have no quorum without this one");
    }

    @Test
    void followerThatHasLostOnlyTheLeaderDoesNotSuggestARecovery() {
        List<NodeDriver> managers = startManagers(3);
        NodeDriver leader = managers.get(0);
        NodeDriver follower = managers.get(2);
        Await.until(
                "all managers to be connected",
                () -> roleOf(managers.get(1), follower).equals("follower"));
        var unused = block(follower, List.of(leader));
        Await.until(
                "the follower to miss the leader",
                () -> roleOf(leader, follower).equals("unreachable"));

        String problem = Await.value(
                "the follower to reject a write",
                () -> Optional.of(createToken(follower).body()).filter(body -> body.contains("no-majority")));

        assertFalse(problem.contains("recover"), problem);
        assertContains(problem, "check the network between this one and m1");
        Await.until(
                "the leader to miss the follower",
                () -> roleOf(follower, leader).equals("unreachable"));
        String table = leader.runCli("status");
        assertTrue(Pattern.compile("m3 +disconnected +online").matcher(table).find(), table);
        assertContains(table, "m1 has no connection to m3");
    }

    @Test
    void soleManagerWithADamagedLogIsNotToldToJoinAgain() throws IOException {
        NodeDriver manager = startManagers(1).get(0);
        awaitWrite(manager);
        manager.kill();
        Path log = manager.local().dataDirectory().resolve("raft/entries.wal");
        byte[] content = Files.readAllBytes(log);
        content[content.length / 2] ^= 1;
        Files.write(log, content);

        manager.relaunch();

        assertEquals(1, awaitExit(manager));
        assertContains(lastLine(manager), "corrupt Raft data", "keep its data directory, and restore a backup");
    }

    @Test
    void recoveryRanksADeposedLeaderBelowAManagerWithFewerButLaterEntries() {
        List<NodeDriver> managers = startManagers(3);
        NodeDriver deposed = managers.get(0);
        NodeDriver current = managers.get(1);
        awaitWrite(deposed);
        // Raft appends these entries before it notices that no follower responds.
        var unused = block(deposed, managers.subList(1, 3));
        var responses = ParallelTaskRunner.map(
                IntStream.range(0, 10).boxed().toList(),
                10,
                number -> createToken(deposed).status());
        assertFalse(responses.containsValue(201), responses.toString());
        managers.forEach(NodeDriver::kill);
        cluster.restart(managers.subList(1, 3));
        awaitWrite(current);
        managers.subList(1, 3).forEach(NodeDriver::kill);

        String deposedPlan = deposed.runCli("server", "recover");
        String currentPlan = current.runCli("server", "recover");

        String plans = deposedPlan + currentPlan;
        assertTrue(
                Arrays.compare(numbers(deposedPlan, "from revision"), numbers(currentPlan, "from revision")) > 0,
                plans);
        assertTrue(
                Arrays.compare(numbers(deposedPlan, "Log position:"), numbers(currentPlan, "Log position:")) < 0,
                plans);
    }

    private static long[] numbers(String text, String label) {
        Matcher matcher = Pattern.compile(label + " ([0-9.]+)").matcher(text);
        assertTrue(matcher.find(), text);
        return Stream.of(matcher.group(1).split("\\.", -1))
                .mapToLong(Long::parseLong)
                .toArray();
    }

    private static ClusterDriver.Builder builder() {
        var builder = ClusterDriver.of(3, 3).withEngine(FabricCluster.Engine.NETNS);
        String launcher = System.getProperty("fabric.launcher");
        return launcher == null ? builder : builder.withLauncher(Path.of(launcher));
    }

    private List<NodeDriver> startManagers(int count) {
        cluster = builder().withoutTunnels().startEmpty();
        return IntStream.range(0, count)
                .mapToObj(number -> number == 0 ? startFirstManager(false) : joinManager())
                .toList();
    }

    private NodeDriver startFirstManager(boolean hasOwnDisk) {
        NodeDriver manager = cluster.createNode(NodeRole.MGMT);
        if (hasOwnDisk) {
            DiskFaultInjector.createDisk(manager.host());
        }
        manager.launch(null);
        manager.awaitReady();
        return manager;
    }

    private NodeDriver joinManager() {
        return cluster.addManager(token("mgmt"));
    }

    private NodeDriver joinPeer(boolean hasOwnDisk) {
        NodeDriver peer = cluster.createNode(NodeRole.PEER);
        if (hasOwnDisk) {
            DiskFaultInjector.createDisk(peer.host());
        }
        launchPeer(peer);
        return peer;
    }

    private void launchPeer(NodeDriver peer) {
        peer.launch(token("peer"));
        peer.awaitReady();
    }

    private JoinToken token(String role) {
        return JoinToken.of(cluster.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", role)));
    }

    private static void publishNames(List<NodeDriver> managers) {
        managers.forEach(host ->
                managers.forEach(named -> host.host().setHostsEntry(named.name() + ".test", named.address())));
    }

    private List<BlockedLink> block(NodeDriver node, List<NodeDriver> others) {
        List<BlockedLink> blocked = others.stream()
                .flatMap(other -> Stream.of(
                        new BlockedLink(node.host(), other.host()), new BlockedLink(other.host(), node.host())))
                .toList();
        links.block(blocked);
        return blocked;
    }

    private static void blockReplication(NodeDriver manager) {
        manager.host()
                .nft("table ip raft { chain in { type filter hook input priority 0; "
                        + "tcp dport 7800 drop; tcp sport 7800 drop; }; }");
    }

    private static void unblockReplication(NodeDriver manager) {
        manager.host().nft("delete table ip raft");
    }

    private RestClient.Response send(NodeDriver manager, String method, String path, @Nullable Object body) {
        return cluster.restClient()
                .send(manager, method, path, UUID.randomUUID().toString(), body);
    }

    private RestClient.Response createToken(NodeDriver manager) {
        return send(manager, "POST", "/v1/tokens", Map.of("role", "peer"));
    }

    private JsonNode awaitSuccess(NodeDriver manager, String method, String path, @Nullable Object body) {
        String requestId = UUID.randomUUID().toString();
        Deque<RestClient.Response> responses = new ArrayDeque<>();
        boolean succeeded = Await.poll(DEADLINE, () -> {
            responses.add(cluster.restClient().send(manager, method, path, requestId, body));
            return responses.getLast().status() / 100 == 2;
        });
        assertTrue(succeeded, method + " " + path + " failed on " + manager + ": " + responses.getLast());
        return RestClient.parseJson(responses.getLast().body());
    }

    private JsonNode awaitWrite(NodeDriver manager) {
        return awaitSuccess(manager, "POST", "/v1/tokens", Map.of("role", "peer"));
    }

    private JsonNode status(NodeDriver manager) {
        return cluster.restClient().get(manager, "/v1/status").orElse(MissingNode.getInstance());
    }

    private String roleOf(NodeDriver manager, NodeDriver observer) {
        return status(observer)
                .path("managers")
                .valueStream()
                .filter(row -> row.path("name").asString().equals(manager.name()))
                .map(row -> row.path("role").asString())
                .findAny()
                .orElse("");
    }

    private static int awaitExit(NodeDriver node) {
        Await.until(node + " to exit", DEADLINE, () -> !node.isRunning());
        return node.machine().awaitExit();
    }

    private static String lastLine(NodeDriver node) {
        return String.join("", node.tailOutput(1));
    }

    private static void assertContains(String text, String... fragments) {
        Stream.of(fragments).forEach(fragment -> assertTrue(text.contains(fragment), text));
    }
}
