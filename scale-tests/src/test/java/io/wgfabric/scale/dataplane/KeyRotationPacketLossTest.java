package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Verifies that WireGuard key rotation loses no packets. The cluster has three managers and four peers; the traffic is
 * 200 datagrams per second in each direction and a TCP stream from the rotating node.
 *
 * <ul>
 *   <li>{@code -Dfabric.rotations=10}: number of consecutive rotations; default 2
 *   <li>{@code -Dfabric.kills=10}: number of times that the agent is killed during a rotation; default 2
 *   <li>{@code -Dfabric.seed=N}: repeat the kill times of an earlier run, as far as process timing allows
 * </ul>
 */
@Tag("keys")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class KeyRotationPacketLossTest {
    private static final int ROTATIONS = Integer.getInteger("fabric.rotations", 2);
    private static final int KILLS = Integer.getInteger("fabric.kills", 2);

    /** How long a node is cut off. It is reported offline in this time, but key rotation still waits for it. */
    private static final Duration PARTITION_DURATION = Duration.ofSeconds(30);

    private final ClusterDriver cluster = PacketLossTestHarness.sharedCluster();
    private final KeyRotationDriver rotations = new KeyRotationDriver(cluster);
    private final PacketLossTestHarness traffic = new PacketLossTestHarness(cluster);

    private NodeDriver peer(int number) {
        return cluster.node("p" + number);
    }

    private PacketLossTestHarness.TrafficResult runWithTraffic(
            String name, Set<NodeDriver> excluded, Function<UdpTrafficDriver, String> action) {
        List<NodePair> pairs = NodePair.star(peer(1), cluster.peers());
        return traffic.runDuring(name, pairs, new NodePair(peer(1), peer(2)), excluded, action);
    }

    private static void assertNoFaults(PacketLossTestHarness.TrafficResult outcome) {
        assertEquals(List.of(), outcome.violations());
    }

    @Test
    @Order(1)
    @Tag("smoke")
    void manualRotationLosesNoPackets() {
        assertNoFaults(runWithTraffic("manual rotation", Set.of(), flows -> {
            return "rotations: " + Durations.format(rotations.rotateWithCli(peer(1), ROTATIONS));
        }));
    }

    @Test
    @Order(1)
    void scheduledRotationLosesNoPackets() {
        // The interval applies to the whole cluster, so all seven nodes rotate repeatedly, one at a time.
        assertNoFaults(runWithTraffic("scheduled rotation of all seven nodes", Set.of(), flows -> {
            List<Duration> elapsed = new ArrayList<>();
            cluster.runCliJson("mesh", "set", "--rotate-every", "10s");
            try {
                for (int round = 0; round < ROTATIONS; round++) {
                    elapsed.add(rotations.awaitNewKeys(cluster.nodes()));
                }
            } finally {
                cluster.runCliJson("mesh", "set", "--rotate-every", "never");
            }
            Await.until(
                    "all key rotations to finish",
                    () -> cluster.nodes().stream().allMatch(rotations::isIdle));
            return "all seven nodes rotated automatically after " + Durations.format(elapsed);
        }));
    }

    @Test
    @Order(2)
    void concurrentRotationsLoseNoPackets() {
        List<NodeDriver> rotatingNodes = cluster.peers().subList(0, 3);
        List<NodePair> pairs = NodePair.all(cluster.peers());
        assertNoFaults(traffic.runDuring(
                "three concurrent rotations", pairs, new NodePair(peer(1), peer(2)), Set.of(), flows -> {
                    List<Duration> elapsed = new ArrayList<>();
                    for (int round = 0; round < Math.max(1, ROTATIONS / 3); round++) {
                        Map<NodeDriver, Set<String>> before = rotations.currentKeys(rotatingNodes);
                        rotatingNodes.forEach(rotations::startRotation);
                        elapsed.add(rotations.awaitCompletion(before));
                    }
                    return "concurrent rotations of three nodes: " + Durations.format(elapsed);
                }));
    }

    @Test
    @Order(3)
    void leaderCrashDuringRotationLosesNoPackets() {
        assertNoFaults(runWithTraffic("leader crash during rotation", Set.of(), flows -> {
            NodeDriver leader = cluster.leader();
            Map<NodeDriver, Set<String>> before = rotations.currentKeys(List.of(peer(1)));
            String phase = startRotationAndAwaitMovePhase();
            leader.kill();
            Duration elapsed;
            try {
                elapsed = rotations.awaitCompletion(before);
            } finally {
                leader.restart();
            }
            return "leader " + leader + " was killed in phase " + phase + "; rotation: " + Durations.format(elapsed);
        }));
    }

    @Test
    @Order(4)
    void offlinePeerCatchesUpWithoutAffectingOthers() {
        NodeDriver offlinePeer = peer(4);
        assertNoFaults(runWithTraffic("p4 is disconnected", Set.of(offlinePeer), flows -> {
            offlinePeer.disconnect();
            List<Duration> elapsed;
            try {
                elapsed = rotations.rotateWithCli(peer(1), 1);
            } finally {
                offlinePeer.reconnect();
            }
            Duration recoveryTime = flows.awaitDelivery(direction -> true, Await.DEFAULT_TIMEOUT);
            return "rotation: " + Durations.format(elapsed) + "; all pairs of p4 recovered after reconnecting: "
                    + Durations.format(recoveryTime);
        }));
    }

    @Test
    @Order(4)
    void peerPartitionedFromManagersLosesNoPackets() {
        NodeDriver isolatedPeer = peer(4);
        assertNoFaults(runWithTraffic("p4 is temporarily partitioned from the managers", Set.of(), flows -> {
            Map<NodeDriver, Set<String>> before = rotations.currentKeys(List.of(peer(1)));
            setIsolated(isolatedPeer, true);
            try {
                rotations.startRotation(peer(1));
                LockSupport.parkNanos(PARTITION_DURATION.toNanos());
            } finally {
                setIsolated(isolatedPeer, false);
            }
            return "partitioned for " + Durations.format(PARTITION_DURATION) + "; rotation finished after another "
                    + Durations.format(List.of(rotations.awaitCompletion(before)));
        }));
    }

    @Test
    @Order(5)
    void abortsRotationOfStoppedAgentAndKeepsTunnels() {
        assertNoFaults(runWithTraffic("p1's agent stops during rotation", Set.of(), flows -> {
            String phase = startRotationAndAwaitMovePhase();
            peer(1).kill();
            Duration abortTime = Await.until("the rotation to be aborted", () -> rotations.isIdle(peer(1)));
            Duration trafficCheckTime = flows.awaitDelivery(direction -> true, Duration.ofSeconds(5));
            peer(1).restart();
            Duration convergenceTime =
                    Await.until("p1 to be online with no rotation in progress", () -> isOnlineAndIdle(peer(1)));
            return "killed in phase " + phase + "; rotation ended after " + Durations.format(abortTime)
                    + "; all pairs still carried traffic (" + Durations.format(trafficCheckTime) + "); converged "
                    + Durations.format(convergenceTime) + " after the restart";
        }));
    }

    private String startRotationAndAwaitMovePhase() {
        rotations.startRotation(peer(1));
        Await.until(
                "the rotation to reach its move phase",
                () -> rotations.phase(peer(1)).startsWith("move"));
        return rotations.phase(peer(1));
    }

    private boolean isOnlineAndIdle(NodeDriver node) {
        return rotations.isIdle(node)
                && rotations.fetchNode(node).path("status").asString("").equals("online");
    }

    @Test
    @Order(6)
    void agentCrashDuringRotationBreaksNoTunnel() {
        long seed = Long.getLong("fabric.seed", new Random().nextInt(1_000_000));
        Random random = new Random(seed);
        assertNoFaults(runWithTraffic("kill -9 of the rotating agent, seed " + seed, Set.of(), flows -> {
            StringBuilder summary = new StringBuilder();
            for (int kill = 0; kill < KILLS; kill++) {
                Map<NodeDriver, Set<String>> before = rotations.currentKeys(List.of(peer(1)));
                rotations.startRotation(peer(1));
                int delayMillis = random.nextInt(2_500);
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis));
                String phase = rotations.phase(peer(1));
                peer(1).kill();
                peer(1).restart();
                Duration rotationTime = Await.until("the rotation to finish or abort", () -> isOnlineAndIdle(peer(1)));
                boolean rotated = cluster.publicKeys(peer(1)).stream()
                        .noneMatch(before.getOrDefault(peer(1), Set.of())::contains);
                Duration recoveryTime = flows.awaitDelivery(direction -> true, Duration.ofSeconds(10));
                summary.append(
                        "killed after " + delayMillis + " ms in phase " + (phase.isEmpty() ? "idle" : phase) + ": "
                                + (rotated ? "completed" : "aborted") + " after " + Durations.format(rotationTime)
                                + ", all pairs carried traffic after " + Durations.format(recoveryTime) + "\n");
            }
            return summary.toString();
        }));
    }

    /** Blocks or unblocks a peer's connections to all managers. Its tunnels are not affected. */
    private static void setIsolated(NodeDriver peer, boolean isolated) {
        String rules = """
                add table inet cut
                add chain inet cut in { type filter hook input priority 0 ; }
                add rule inet cut in tcp sport %1$d drop
                add chain inet cut out { type filter hook output priority 0 ; }
                add rule inet cut out tcp dport %1$d drop
                """;
        peer.host()
                .runChecked("nft", isolated ? rules.formatted(ServerSettings.DEFAULT_PORT) : "delete table inet cut");
    }
}
