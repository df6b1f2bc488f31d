package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.report.LatencyTarget;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Measures how quickly a quarantined or removed node disappears from the WireGuard interfaces of all other nodes.
 *
 * <ul>
 *   <li>{@code -Dfabric.evicted.nodes=21}: number of nodes; default 9
 *   <li>{@code -Dfabric.evicted.rounds=10}: repetitions of each scenario; default 2
 * </ul>
 */
@Tag("nodes")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class NodeEvictionTest {
    private static final int NODES = Integer.getInteger("fabric.evicted.nodes", 9);
    private static final int ROUNDS = Integer.getInteger("fabric.evicted.rounds", 2);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /**
     * The target time for removing a node from all other nodes' interfaces. It holds even if all nodes share one busy
     * host.
     */
    private static final Duration LATENCY_TARGET = Duration.ofSeconds(5);

    private final ClusterDriver cluster = ClusterDriver.of(1, NODES - 1)
            .withEngine(FabricCluster.Engine.NETNS)
            .start();
    private final List<Double> quarantineSeconds = new ArrayList<>();
    private final List<Double> removalSeconds = new ArrayList<>();

    @AfterAll
    void tearDown() {
        cluster.close();
    }

    private NodeDriver lastPeer() {
        List<NodeDriver> peers =
                cluster.peers().stream().filter(NodeDriver::isRunning).toList();
        return peers.get(peers.size() - 1);
    }

    private List<NodeDriver> runningNodesExcept(Set<NodeDriver> excluded) {
        return cluster.nodes().stream()
                .filter(node -> node.isRunning() && !excluded.contains(node))
                .toList();
    }

    /** Measures how long the other nodes take to drop an evicted node's keys. Returns seconds per node. */
    private static List<Double> measureEviction(List<NodeDriver> holders, Set<String> keys, Runnable evict) {
        holders.forEach(node -> assertTrue(
                WireGuardInterfaceInspector.peerKeys(node).stream().anyMatch(keys::contains),
                node + " has none of the keys to be evicted"));
        Map<NodeDriver, Double> evictionSeconds = new HashMap<>();
        long start = System.nanoTime();
        Thread evictionThread = new Thread(evict, "eviction");
        evictionThread.start();
        while (evictionSeconds.size() < holders.size() && System.nanoTime() - start < Await.DEFAULT_TIMEOUT.toNanos()) {
            for (NodeDriver node : holders) {
                if (!evictionSeconds.containsKey(node)
                        && WireGuardInterfaceInspector.peerKeys(node).stream().noneMatch(keys::contains)) {
                    evictionSeconds.put(node, (System.nanoTime() - start) / 1e9);
                }
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        assertEquals(holders.size(), evictionSeconds.size(), "keys were evicted only from " + evictionSeconds.keySet());
        return List.copyOf(evictionSeconds.values());
    }

    private static String summarize(List<Double> seconds) {
        List<Double> sorted = seconds.stream().sorted().toList();
        int count = sorted.size();
        return String.format(
                Locale.ROOT,
                "min %.3f s, median %.3f s, max %.3f s over %d interfaces",
                sorted.get(0),
                sorted.get(count / 2),
                sorted.get(count - 1),
                count);
    }

    private static void checkLatency(String name, List<Double> seconds) {
        LatencyTarget.check(name, LATENCY_TARGET, Duration.ofMillis(Math.round(1000 * Collections.max(seconds))));
    }

    @Test
    @Order(1)
    void quarantineEvictsKeyAndReleaseRestoresIt() {
        cluster.awaitMesh().requireComplete();
        assertFalse(
                cluster.restClient().get("/v1/status").isMissingNode(),
                "client must be connected before the measurement starts");
        NodeDriver node = lastPeer();
        Set<String> keys = cluster.publicKeys(node);
        List<Duration> recoveryTimes = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            quarantineSeconds.addAll(measureEviction(
                    runningNodesExcept(Set.of(node)),
                    keys,
                    () -> cluster.restClient()
                            .sendWithRetry("POST", nodePath(node) + "/quarantine", Map.of("reason", "proof"))));
            Await.until("the quarantined node to delete its interface", () -> !WireGuardInterfaceInspector.exist(node));
            cluster.restClient().sendWithRetry("POST", nodePath(node) + "/release", null);
            recoveryTimes.add(cluster.awaitMesh().requireComplete().elapsed());
        }
        PacketLossTestHarness.report(
                "quarantine",
                summarize(quarantineSeconds) + "\ntime from release to full mesh: " + Durations.format(recoveryTimes));
        checkLatency("eviction by quarantine", quarantineSeconds);
    }

    private static String nodePath(NodeDriver node) {
        return "/v1/nodes/" + node.name();
    }

    @Test
    @Order(2)
    void removalEvictsKeyAndAgentLogsReason() {
        MarkdownTable table = new MarkdownTable("removed", "last log line");
        for (int round = 0; round < ROUNDS; round++) {
            NodeDriver node = round == 0 ? lastPeer() : addReplacementPeer();
            removalSeconds.addAll(measureEviction(
                    runningNodesExcept(Set.of(node)),
                    cluster.publicKeys(node),
                    () -> cluster.restClient().sendWithRetry("DELETE", nodePath(node) + "?reason=sold", null)));
            Await.until("the agent of the removed node to exit", () -> !node.isRunning());
            List<String> lastLines = node.tailOutput(2);
            assertFalse(WireGuardInterfaceInspector.exist(node), "removed node still has a WireGuard interface");
            assertTrue(
                    String.join("\n", lastLines).contains("sold"),
                    () -> "agent did not log the reason for its removal: " + lastLines);
            table.addRow(node.name(), lastLines.get(lastLines.size() - 1));
        }
        PacketLossTestHarness.report("removal", summarize(removalSeconds) + "\n" + table);
        checkLatency("eviction by removal", removalSeconds);
    }

    private NodeDriver addReplacementPeer() {
        NodeDriver node = cluster.addPeer(cluster.createToken(NodeRole.PEER, 1));
        cluster.awaitMesh().requireComplete();
        return node;
    }

    @Test
    @Order(3)
    void cascadingRevocationEvictsAllNodesOfToken() {

        List<Double> seconds = new ArrayList<>();
        for (int round = 0; round < Math.max(1, ROUNDS / 3); round++) {
            JoinToken token = cluster.createToken(NodeRole.PEER, 2);
            Set<NodeDriver> joined = Set.copyOf(cluster.addPeers(2, token));
            cluster.awaitMesh().requireComplete();
            Set<String> keys = new TreeSet<>();
            joined.forEach(node -> keys.addAll(cluster.publicKeys(node)));
            seconds.addAll(measureEviction(
                    runningNodesExcept(joined),
                    keys,
                    () -> cluster.runCliJson("token", "revoke", token.id(), "--cascade")));
            joined.forEach(node -> Await.until(
                    "the evicted node to delete its interface", () -> !WireGuardInterfaceInspector.exist(node)));
            joined.forEach(node -> cluster.restClient().sendWithRetry("DELETE", nodePath(node), null));
            joined.forEach(node -> Await.until("the agent of the removed node to exit", () -> !node.isRunning()));
        }
        PacketLossTestHarness.report("token revoke --cascade of two nodes, including CLI startup", summarize(seconds));
        checkLatency("eviction by token revocation", seconds);
    }
}
