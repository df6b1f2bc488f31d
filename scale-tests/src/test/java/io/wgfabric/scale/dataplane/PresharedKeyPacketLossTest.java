package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Verifies that enabling, rotating and disabling pre-shared keys loses no packets between peers. */
@Tag("keys")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PresharedKeyPacketLossTest {

    private final ClusterDriver cluster = PacketLossTestHarness.sharedCluster();
    private final KeyRotationDriver rotations = new KeyRotationDriver(cluster);
    private final PacketLossTestHarness traffic = new PacketLossTestHarness(cluster);

    private NodeDriver peer(int number) {
        return cluster.node("p" + number);
    }

    /** Returns the PSK that each node has configured for each peer, keyed by {@code "node peer"}. */
    private Map<String, String> presharedKeys() {
        Map<String, String> names = new HashMap<>();
        for (NodeDriver node : cluster.nodes()) {
            names.put(node.publicKey(), node.name());
        }
        Map<String, String> keys = new TreeMap<>();
        for (NodeDriver node : cluster.nodes()) {
            WireGuardInterfaceInspector.presharedKeys(node)
                    .forEach((peer, key) -> keys.put(node.name() + " " + names.getOrDefault(peer, peer), key));
        }
        return keys;
    }

    /** Asserts that every pair has a unique PSK that is the same at both ends. */
    private void assertUniqueKeyPerPair(Map<String, String> keys) {
        int nodeCount = cluster.nodes().size();
        assertEquals(nodeCount * (nodeCount - 1), keys.size(), keys.keySet().toString());
        assertEquals(nodeCount * (nodeCount - 1) / 2, Set.copyOf(keys.values()).size());
        keys.forEach((pair, key) -> {
            String[] ends = pair.split(" ", 2);
            assertEquals(key, keys.get(ends[1] + " " + ends[0]), pair);
        });
    }

    @Test
    @Order(1)
    void enablingAndRotatingPsksLosesNoPackets() {
        List<NodePair> pairs = NodePair.all(cluster.peers());
        PacketLossTestHarness.TrafficResult outcome =
                traffic.runDuring("enable and rotate PSKs", pairs, new NodePair(peer(1), peer(2)), Set.of(), flows -> {
                    Duration enableTime = rotations.setPresharedKeys("on");
                    Map<String, String> initialKeys = presharedKeys();
                    assertUniqueKeyPerPair(initialKeys);
                    List<Duration> rotationTimes = rotations.rotateWithCli(peer(1), 1);
                    Map<String, String> rotatedKeys = presharedKeys();
                    assertUniqueKeyPerPair(rotatedKeys);
                    initialKeys.forEach((pair, key) -> {
                        if (pair.contains("p1")) {
                            assertNotEquals(key, rotatedKeys.get(pair), pair);
                        } else {
                            assertEquals(key, rotatedKeys.get(pair), pair);
                        }
                    });
                    return "PSKs enabled on all seven nodes after " + Durations.format(enableTime) + "; key rotation: "
                            + Durations.format(rotationTimes);
                });
        assertEquals(List.of(), outcome.violations());
    }

    /**
     * Verifies that an agent restores its pre-shared keys from disk. In this test, its WireGuard interface is gone and
     * all managers are down.
     */
    @Test
    @Order(2)
    void agentRestoresPsksWithoutManagers() {
        Map<String, String> before = presharedKeys();
        assertUniqueKeyPerPair(before);
        List<NodeDriver> managers = cluster.managers();
        NodeDriver restarted = peer(2);
        List<NodePair> pairs = NodePair.star(restarted, cluster.peers());
        try (UdpTrafficDriver flows = UdpTrafficDriver.start(cluster, pairs, PacketLossTestHarness.DATAGRAM_INTERVAL)) {
            flows.awaitDelivery(direction -> true, Await.DEFAULT_TIMEOUT);
            managers.forEach(NodeDriver::kill);
            restarted.kill();
            WireGuardInterfaceInspector.kill(restarted);
            restarted.restart();
            Duration reconnectTime = flows.awaitDelivery(direction -> true, Await.DEFAULT_TIMEOUT);
            assertEquals(before, presharedKeys());
            PacketLossTestHarness.report(
                    "restore PSKs without managers", "all pairs recovered after " + Durations.format(reconnectTime));
        } finally {
            cluster.restart(managers);
        }
    }

    @Test
    @Order(3)
    void disablingPsksLosesNoPackets() {
        Await.until("pending key rotations to finish", Await.DEFAULT_TIMEOUT, rotations::isRotationComplete);
        List<NodePair> pairs = NodePair.all(cluster.peers());
        PacketLossTestHarness.TrafficResult outcome =
                traffic.runDuring("disable PSKs", pairs, new NodePair(peer(1), peer(2)), Set.of(), flows -> {
                    Duration disableTime = rotations.setPresharedKeys("off");
                    assertEquals(Map.of(), presharedKeys());
                    return "PSKs removed from all nodes after " + Durations.format(disableTime);
                });
        assertEquals(List.of(), outcome.violations());
    }
}
