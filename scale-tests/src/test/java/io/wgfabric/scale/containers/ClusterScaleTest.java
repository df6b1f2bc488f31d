package io.wgfabric.scale.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.lab.DemoClusterScenarios;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.scale.report.NodeTimelineEvent.EventType;
import io.wgfabric.scale.report.ReachabilityMatrix;
import io.wgfabric.simulation.JoinTimings;
import io.wgfabric.simulation.MeshReachability;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import tools.jackson.databind.JsonNode;

/**
 * Measures join latency, failover time and resource usage of a large cluster in containers. The results are written to
 * {@code target/scale}; start with {@code report.html}.
 *
 * <ul>
 *   <li>{@code -Dfabric.managers=3}, {@code -Dfabric.peers=100}: cluster size; default 3 managers and 10 peers
 *   <li>{@code -Dfabric.late=10}: number of additional peers that join while the leader is down
 *   <li>{@code -Dfabric.repeats=3}: number of leader crashes, single joins and key rotations; less than the peers
 *   <li>{@code -Dfabric.idle.seconds=60}: length of the idle measurement in seconds
 *   <li>{@code -Dfabric.privilege}, {@code -Dfabric.engine}: see {@link ContainerClusterAcceptanceTest}
 * </ul>
 */
@Tag("scale")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClusterScaleTest {
    private static final int MANAGERS = ContainerClusterAcceptanceTest.MANAGERS;
    private static final int PEERS = ContainerClusterAcceptanceTest.PEERS;
    private static final int LATE_PEERS = Integer.getInteger("fabric.late", 10);
    private static final Duration IDLE_DURATION = Duration.ofSeconds(Integer.getInteger("fabric.idle.seconds", 60));
    private static final int REPEATS = Integer.getInteger("fabric.repeats", 3);

    private static final String FAILOVER = "leader killed → token created";
    private static final String ROTATION = "key rotation: request → both new keys on all nodes";

    private final LoadTestReport report =
            new LoadTestReport(MANAGERS + " managers and " + PEERS + " peers on one machine");

    private final Instant startTime = Instant.now().minus(report.elapsed());

    private final Path outputDirectory = Path.of("target", "scale");
    private final ClusterDriver cluster =
            ContainerClusterAcceptanceTest.clusterBuilder(0).start();

    @BeforeAll
    void recordBootstrap() {
        report.addSystemInfo();
        report.addEntry("times", "managers started", seconds(report.elapsed()), "s");
    }

    @AfterAll
    void tearDown() throws IOException {
        cluster.close();
        System.out.println("Report: " + report.write(outputDirectory) + ", node logs: " + cluster.logDirectory());
    }

    @Test
    @Order(1)
    void allNodesJoinAndFormFullMesh() {
        Duration start = report.elapsed();
        List<NodeDriver> peers = cluster.addPeers(PEERS);
        Duration joinedAt = report.elapsed();
        MeshReachability mesh = assertFullMesh("after all nodes joined", MANAGERS + PEERS);
        Duration meshedAt = report.elapsed();
        peers.forEach(peer -> recordJoin("join", peer));
        String runtimes =
                peers.stream().map(peer -> peer.runtime().toString()).distinct().collect(Collectors.joining(" or "));
        report.addEntry("peers", "runtime", runtimes);
        double joinSeconds = seconds(joinedAt.minus(start));
        report.addHeadline(
                "Join rate",
                PEERS / joinSeconds,
                "peers/s",
                PEERS + " peers in " + Math.round(joinSeconds) + " s, including the start of each peer's host and "
                        + runtimes + " agent on the same CPUs");
        report.addHeadline(
                "Join latency",
                report.series("join: process start → first ping"),
                "from process start to the first ping");
        int nodes = mesh.nodes().size();
        report.addHeadline(
                "Reachability",
                nodes * (nodes - 1),
                "pairs",
                "every pair of " + nodes + " nodes in both directions, over IPv4 and IPv6; all addresses are unique");
        report.addEntry("times", "bootstrap to full mesh", seconds(meshedAt), "s");
        report.addEntry("times", "peers joined", joinSeconds, "s");
        report.addEntry("times", "all pairs probed after the joins", seconds(mesh.elapsed()), "s");
    }

    /** Adds a peer's join timings to the report. They are measured by the peer's clock. */
    private void recordJoin(String label, NodeDriver peer) {
        JoinTimings times = peer.joinTimings();
        Duration start = Duration.between(startTime, peer.startTime());
        String prefix = label + ": process start → ";
        recordStep(prefix + "certificate", EventType.JOINED, peer, start, times.admitted());
        recordStep(prefix + "first handshake", EventType.FIRST_HANDSHAKE, peer, start, times.handshake());
        recordStep(prefix + "first ping", EventType.FIRST_PING, peer, start, times.firstPing());
        report.recordEvent(start, EventType.STARTED, peer.name());
    }

    private void recordStep(String series, EventType kind, NodeDriver peer, Duration start, Duration elapsed) {
        report.series(series).record(elapsed);
        report.recordEvent(start.plus(elapsed), kind, peer.name());
    }

    private MeshReachability assertFullMesh(String phase, int expectedNodes) {
        MeshReachability mesh = cluster.awaitMesh();
        List<String> names = List.copyOf(mesh.nodes().keySet());
        ReachabilityMatrix.Builder matrix = ReachabilityMatrix.builder(names);
        for (String from : names) {
            for (String to : names) {
                if (!from.equals(to) && !mesh.reaches(from, to)) {
                    matrix.addUnreachable(from, to);
                }
            }
        }
        report.addReachability(phase, matrix.build());
        assertTrue(mesh.requireComplete().hasUniqueAddresses(), mesh.nodes()::toString);
        assertEquals(expectedNodes, names.size());
        assertTrue(
                mesh.elapsed().compareTo(cluster.meshTimeout()) <= 0,
                () -> "the sweep has missed its deadline: " + mesh);
        System.out.println(mesh);
        return mesh;
    }

    @Test
    @Order(2)
    void idleClusterDoesNotSaturateCpus() {
        // The warm-up interval, in which the pairs of the previous test become idle.
        Await.sleep(IDLE_DURATION.dividedBy(2));
        IdleResourceUsage usage = IdleResourceUsage.measure(cluster, IDLE_DURATION);
        usage.addTo(report);
        double cpuPercent = usage.totalCpuPercent();
        report.addHeadline("Idle cost of all nodes", cpuPercent, "% of one CPU", usage.describeNodes());
        assertTrue(
                cpuPercent < 100.0 * Runtime.getRuntime().availableProcessors(),
                "idle nodes saturate the CPUs: " + cpuPercent + "% of one CPU");
    }

    @Test
    @Order(3)
    void peersJoinWhileLeaderIsDown() {
        NodeDriver source = cluster.peers().get(0);
        NodeDriver target = cluster.peers().get(1);
        try (ContinuousPing pings = DemoClusterScenarios.startTraffic(source, target)) {
            pings.awaitReplies(1);
            Duration start = report.elapsed();
            cluster.createToken(NodeRole.PEER, 1);
            report.addEntry("times", "token created", seconds(report.elapsed().minus(start)), "s");
            NodeDriver leader = killLeader();
            Duration killedAt = report.elapsed();
            List<NodeDriver> latePeers = cluster.addPeers(LATE_PEERS);
            Duration joinedAt = report.elapsed();
            assertFullMesh("while " + leader.name() + " was down", MANAGERS - 1 + PEERS + LATE_PEERS);
            report.addEntry("times", "late peers joined", seconds(joinedAt.minus(killedAt)), "s");
            latePeers.forEach(peer -> recordJoin("join after leader crash", peer));
            assertEquals(0, pings.measureDuring(() -> {}).lost(), "packets lost during the leader crash");
            restart(leader);
        }
        Duration recoveryTime = assertFullMesh("after the old leader restarted", MANAGERS + PEERS + LATE_PEERS)
                .elapsed();
        report.addEntry("times", "full mesh after the old leader restarted", seconds(recoveryTime), "s");
        System.out.println("State of all managers: " + cluster.awaitConsistentState());
        for (int round = 1; round < REPEATS; round++) {
            restart(killLeader());
            System.out.println("State of all managers: " + cluster.awaitConsistentState());
        }
        report.addHeadline(
                "Failover",
                report.series(FAILOVER),
                "from killing the leader to the next write; no packet was lost in the first failover, which ran under traffic");
    }

    /** Kills the Raft leader. Returns the killed node once another manager has issued a token. */
    private NodeDriver killLeader() {
        NodeDriver leader = cluster.leader();
        leader.kill();
        report.recordEvent(EventType.KILLED, leader.name());
        long killedAt = System.nanoTime();
        cluster.createToken(NodeRole.PEER, 1);
        report.series(FAILOVER).recordSince(killedAt);
        return leader;
    }

    private void restart(NodeDriver manager) {
        long start = System.nanoTime();
        report.recordEvent(EventType.RESTARTED, manager.name());
        manager.restart();
        report.series("manager restarted → ready").recordSince(start);
    }

    @Test
    @Order(4)
    void newPeerPropagatesToAllNodes() {
        for (int round = 0; round < REPEATS; round++) {
            List<NodeDriver> others = cluster.runningNodes();
            NodeDriver peer = cluster.addPeer(cluster.createToken(NodeRole.PEER, 1), others);
            JoinTimings times = peer.joinTimings();
            assertEquals(others.size(), times.firstReplies().size());
            recordJoin("single join", peer);
            report.series("single join: process start → ping replies from all nodes")
                    .record(Collections.max(times.firstReplies().values()));
            times.firstReplies()
                    .values()
                    .forEach(replyTime -> report.series("fan-out: certificate → ping reply from each node")
                            .record(replyTime.minus(times.admitted())));
        }
    }

    @Test
    @Order(5)
    void keyRotationLosesNoPackets() {
        NodeDriver target = cluster.peers().get(REPEATS);
        for (NodeDriver rotated : cluster.peers().subList(0, REPEATS)) {
            try (ContinuousPing pings = DemoClusterScenarios.startTraffic(rotated, target)) {
                pings.awaitReplies(1);
                long start = System.nanoTime();
                report.recordEvent(EventType.ROTATED, rotated.name());
                cluster.rotateKeys(rotated);
                report.series(ROTATION).recordSince(start);
                assertEquals(0, pings.measureDuring(() -> {}).lost(), "packets lost during key rotation");
            }
        }
        report.addHeadline(
                "Key rotation", report.series(ROTATION), "until all nodes use a peer's new keys; no packet was lost");
    }

    @Test
    @Order(6)
    void rejectsJoinWithRevokedToken() {
        JoinToken token = cluster.createToken(NodeRole.PEER, 5);
        List<String> nodeIds = cluster.runCliJson("node", "list").findValuesAsString("id");
        JsonNode revoked = cluster.runCliJson("token", "revoke", token.id());
        report.recordEvent(EventType.REVOKED, "join token");
        assertEquals("revoked", revoked.path("state").asString(""));
        TestClusterException rejection = assertThrows(TestClusterException.class, () -> cluster.addPeer(token));
        assertTrue(rejection.message().contains("was revoked"), rejection.message());
        assertEquals(nodeIds, cluster.runCliJson("node", "list").findValuesAsString("id"));
        assertFullMesh("at the end", MANAGERS + PEERS + LATE_PEERS + REPEATS);
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1e3;
    }
}
