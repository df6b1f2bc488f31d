package io.wgfabric.scale.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Role;
import io.wgfabric.scale.report.NodeEvent;
import io.wgfabric.scale.report.ReachMatrix;
import io.wgfabric.scale.report.RunReport;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinTimings;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.cluster.MeshReachability;
import io.wgfabric.simulation.lab.LabScenarios;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.PingStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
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
 * A fabric of many nodes, and what it costs. All that is measured is in {@code target/scale}, {@code report.html} for
 * people.
 *
 * <ul>
 *   <li>{@code -Dfabric.managers=3}, {@code -Dfabric.peers=100}: how many there are; 3 and 10 if not given
 *   <li>{@code -Dfabric.late=10}: how many more peers join while the leader is dead
 *   <li>{@code -Dfabric.rest=60}: how many seconds are measured while nothing happens
 *   <li>{@code -Dfabric.privilege}, {@code -Dfabric.engine}: as in {@link MustPassTest}
 * </ul>
 */
@Tag("scale")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ScaleTest {
    private static final int MANAGERS = MustPassTest.MANAGERS;
    private static final int PEERS = MustPassTest.PEERS;
    private static final int LATE = Integer.getInteger("fabric.late", 10);
    private static final Duration REST = Duration.ofSeconds(Integer.getInteger("fabric.rest", 60));
    private static final Path FOLDER = Path.of("target", "scale");

    /**
     * The number of times that a run repeats an event which it would otherwise have once, so that the report has more
     * than one figure of it.
     */
    private static final int REPEATS = 3;

    private final RunReport report = new RunReport(MANAGERS + " managers and " + PEERS + " peers: the leader killed, "
            + LATE + " more peers, keys rotated, a token revoked");

    private final Instant began = Instant.now().minus(report.elapsed());

    private final FabricCluster fabric = MustPassTest.plan(0).start();

    @BeforeAll
    void found() {
        report.machine();
        report.fact("times", "managers up", seconds(report.elapsed()), "s");
    }

    @AfterAll
    void remove() throws IOException {
        fabric.close();
        System.out.println("report: " + report.write(FOLDER) + ", logs of all nodes: " + fabric.logDirectory());
    }

    @Test
    @Order(1)
    void everyNodeJoinsAndReachesEveryOther() {
        Duration start = report.elapsed();
        List<FabricNode> peers = fabric.addPeers(PEERS);
        Duration joined = report.elapsed();
        MeshReachability mesh = assertAllReached("once all have joined", MANAGERS + PEERS);
        Duration meshed = report.elapsed();
        peers.forEach(peer -> record("join", peer));
        report.headline("peers", PEERS, "");
        report.headline("first manager's start to all joined", seconds(joined), "s");
        report.headline("joins a second", PEERS / seconds(joined.minus(start)), "/s");
        report.headline("first manager's start to the full mesh", seconds(meshed), "s");
        report.fact("times", "peers joined", seconds(joined.minus(start)), "s");
        report.fact("times", "all pairs asked after that", seconds(mesh.elapsed()), "s");
    }

    /** Records the times that a peer took by its own clock, under this kind, and when they were in the run. */
    private void record(String kind, FabricNode peer) {
        JoinTimings times = peer.joinTimings();
        Duration start = Duration.between(began, peer.startTime());
        step(kind + ": process start → certificate", NodeEvent.Kind.JOINED, peer, start, times.admitted());
        step(
                kind + ": process start → first handshake",
                NodeEvent.Kind.FIRST_HANDSHAKE,
                peer,
                start,
                times.handshake());
        step(kind + ": process start → first ping", NodeEvent.Kind.FIRST_PING, peer, start, times.firstPing());
        report.event(start, NodeEvent.Kind.STARTED, peer.name());
    }

    private void step(String series, NodeEvent.Kind kind, FabricNode peer, Duration start, Duration took) {
        report.series(series).record(took);
        report.event(start.plus(took), kind, peer.name());
    }

    private MeshReachability assertAllReached(String when, int nodes) {
        MeshReachability mesh = fabric.awaitMesh();
        List<String> names = List.copyOf(mesh.nodes().keySet());
        ReachMatrix.Builder matrix = ReachMatrix.of(names);
        for (String from : names) {
            for (String to : names) {
                if (!from.equals(to) && !mesh.reaches(from, to)) {
                    matrix.failed(from, to);
                }
            }
        }
        report.reach(when, matrix.build());
        assertTrue(mesh.requireComplete().hasUniqueAddresses(), mesh.nodes()::toString);
        assertEquals(nodes, names.size());
        return mesh;
    }

    @Test
    @Order(2)
    void nothingIsSpentAtRest() {
        Rest rest = Rest.of(fabric, REST);
        rest.record(report);
        double percent = rest.percent();
        report.headline("all nodes at rest, of one processor", percent, "%");
        assertTrue(
                percent < 100.0 * Runtime.getRuntime().availableProcessors(),
                "they rest, and use " + percent + "% of the time");
    }

    @Test
    @Order(3)
    void theLeaderDiesWhileOthersJoin() {
        FabricNode one = fabric.peers().get(0);
        FabricNode other = fabric.peers().get(1);
        try (PingStream flow = LabScenarios.startTraffic(one, other)) {
            flow.awaitReplies(1);
            Duration start = report.elapsed();
            fabric.createToken(Role.PEER, 1);
            report.fact("times", "a token is created", seconds(report.elapsed().minus(start)), "s");
            FabricNode leader = killLeader();
            Duration killed = report.elapsed();
            List<FabricNode> late = fabric.addPeers(LATE);
            Duration joined = report.elapsed();
            assertAllReached("while " + leader.name() + " is dead", MANAGERS - 1 + PEERS + LATE);
            report.fact("times", "late peers joined", seconds(joined.minus(killed)), "s");
            late.forEach(peer -> record("join after a kill", peer));
            assertEquals(0, flow.measureDuring(() -> {}).lost(), "across the kill of the leader");
            restart(leader);
        }
        Duration back =
                assertAllReached("after its return", MANAGERS + PEERS + LATE).elapsed();
        report.fact("times", "all pairs after its return", seconds(back), "s");
        System.out.println("all managers: " + fabric.awaitConsistentState());
        for (int more = 1; more < REPEATS; more++) {
            restart(killLeader());
            System.out.println("all managers: " + fabric.awaitConsistentState());
        }
    }

    /** Kills the leader, and returns once another manager has given out a token. */
    private FabricNode killLeader() {
        FabricNode leader = fabric.leader();
        leader.kill();
        report.event(NodeEvent.Kind.KILLED, leader.name());
        long killed = System.nanoTime();
        fabric.createToken(Role.PEER, 1);
        report.series("leader killed → a token is created").recordSince(killed);
        return leader;
    }

    private void restart(FabricNode manager) {
        long start = System.nanoTime();
        report.event(NodeEvent.Kind.RESTARTED, manager.name());
        manager.restart();
        report.series("killed manager's start → it serves").recordSince(start);
    }

    @Test
    @Order(4)
    void everybodyHearsOfANewPeer() {
        for (int number = 0; number < REPEATS; number++) {
            List<FabricNode> others = fabric.runningNodes();
            FabricNode peer = fabric.addPeer(fabric.createToken(Role.PEER, 1), others);
            JoinTimings times = peer.joinTimings();
            assertEquals(others.size(), times.firstReplies().size());
            record("single join", peer);
            report.series("single join: process start → every other node answers")
                    .record(Collections.max(times.firstReplies().values()));
            times.firstReplies()
                    .values()
                    .forEach(answer -> report.series("fan-out: certificate → a node answers")
                            .record(answer.minus(times.admitted())));
        }
    }

    @Test
    @Order(5)
    void keysRotate() {
        FabricNode other = fabric.peers().get(REPEATS);
        for (FabricNode rotated : fabric.peers().subList(0, REPEATS)) {
            try (PingStream flow = LabScenarios.startTraffic(rotated, other)) {
                flow.awaitReplies(1);
                long start = System.nanoTime();
                report.event(NodeEvent.Kind.ROTATED, rotated.name());
                fabric.rotateKeys(rotated);
                report.series("rotation: asked → all have both new keys").recordSince(start);
                assertEquals(0, flow.measureDuring(() -> {}).lost(), "across the rotation");
            }
        }
    }

    @Test
    @Order(6)
    void aRevokedTokenAdmitsNobody() {
        JoinToken token = fabric.createToken(Role.PEER, 5);
        List<String> members = fabric.runCliJson("node", "list").findValuesAsString("id");
        JsonNode revoked = fabric.runCliJson("token", "revoke", token.id());
        report.event(NodeEvent.Kind.REVOKED, "a token");
        assertEquals("revoked", revoked.path("state").asString(""));
        LabException refused = assertThrows(LabException.class, () -> fabric.addPeer(token));
        assertTrue(refused.message().contains("was revoked"), refused.message());
        assertEquals(members, fabric.runCliJson("node", "list").findValuesAsString("id"));
        assertAllReached("at the end", fabric.runningNodes().size());
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1e3;
    }
}
