package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Role;
import io.wgfabric.scale.report.LatencyTarget;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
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
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * A node that is quarantined or removed is soon on no other node's interface; the test measures how soon, on each.
 *
 * <ul>
 *   <li>{@code -Dfabric.evicted.nodes=21}: how many nodes there are; 9 if not given
 *   <li>{@code -Dfabric.evicted.rounds=10}: how often each is done; 2 if not given
 * </ul>
 */
@Tag("dataplane")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class EvictionTest {
    private static final int NODES = Integer.getInteger("fabric.evicted.nodes", 9);
    private static final int ROUNDS = Integer.getInteger("fabric.evicted.rounds", 2);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The time that an operator may expect, even on a machine that is busy with all of the nodes. */
    private static final Duration TARGET = Duration.ofSeconds(5);

    private final FabricCluster fabric = FabricCluster.of(1, NODES - 1)
            .withEngine(FabricCluster.Engine.NETNS)
            .start();
    private final List<Double> quarantined = new ArrayList<>();
    private final List<Double> removed = new ArrayList<>();

    @AfterAll
    void close() {
        fabric.close();
    }

    private FabricNode lastPeer() {
        List<FabricNode> peers =
                fabric.peers().stream().filter(FabricNode::isRunning).toList();
        return peers.get(peers.size() - 1);
    }

    private List<FabricNode> others(Set<FabricNode> without) {
        return fabric.nodes().stream()
                .filter(node -> node.isRunning() && !without.contains(node))
                .toList();
    }

    /** Returns for each node the seconds from now until none of the keys was on an interface any more. */
    private static List<Double> untilGone(List<FabricNode> holders, Set<String> keys, Runnable order) {
        holders.forEach(node -> assertTrue(
                Interfaces.peerKeys(node).stream().anyMatch(keys::contains), node + " has no key that could go"));
        Map<FabricNode, Double> gone = new HashMap<>();
        long start = System.nanoTime();
        Thread ordering = new Thread(order, "order");
        ordering.start();
        while (gone.size() < holders.size() && System.nanoTime() - start < Await.DEFAULT_TIMEOUT.toNanos()) {
            for (FabricNode node : holders) {
                if (!gone.containsKey(node)
                        && Interfaces.peerKeys(node).stream().noneMatch(keys::contains)) {
                    gone.put(node, (System.nanoTime() - start) / 1e9);
                }
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        assertEquals(holders.size(), gone.size(), "only from " + gone.keySet());
        return List.copyOf(gone.values());
    }

    private static String figures(List<Double> seconds) {
        List<Double> sorted = seconds.stream().sorted().toList();
        return String.format(
                Locale.ROOT,
                "best %.3f s, median %.3f s, worst %.3f s of %d interfaces",
                sorted.get(0),
                sorted.get(sorted.size() / 2),
                sorted.get(sorted.size() - 1),
                sorted.size());
    }

    private static void latencyTarget(String name, List<Double> seconds) {
        LatencyTarget.check(name, TARGET, Duration.ofMillis(Math.round(1000 * Collections.max(seconds))));
    }

    @Test
    @Order(1)
    void quarantineTakesTheKeyOffEveryInterfaceAndReleaseBringsItBack() {
        fabric.awaitMesh().requireComplete();
        assertFalse(
                fabric.restClient().get("/v1/status").isMissingNode(), "the client is connected before it is timed");
        FabricNode node = lastPeer();
        Set<String> keys = fabric.publicKeys(node);
        List<Duration> back = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            quarantined.addAll(untilGone(
                    others(Set.of(node)),
                    keys,
                    () -> fabric.restClient()
                            .sendWithRetry("POST", path(node) + "/quarantine", Map.of("reason", "proof"))));
            Await.until("its own interface goes", () -> !Interfaces.any(node));
            fabric.restClient().sendWithRetry("POST", path(node) + "/release", null);
            back.add(fabric.awaitMesh().requireComplete().elapsed());
        }
        Traffic.report(
                "quarantine",
                figures(quarantined) + "\nall pairs up again after its release: " + Durations.format(back));
        latencyTarget("eviction by quarantine", quarantined);
    }

    private static String path(FabricNode node) {
        return "/v1/nodes/" + node.name();
    }

    @Test
    @Order(2)
    void removalTakesTheKeyOffEveryInterfaceAndTheNodeSaysWhy() {
        Table table = new Table("removed", "its last words");
        for (int round = 0; round < ROUNDS; round++) {
            FabricNode node = round == 0 ? lastPeer() : rejoin();
            removed.addAll(untilGone(
                    others(Set.of(node)),
                    fabric.publicKeys(node),
                    () -> fabric.restClient().sendWithRetry("DELETE", path(node) + "?reason=sold", null)));
            Await.until("its agent ends", () -> !node.isRunning());
            List<String> words = node.tailOutput(2);
            assertFalse(Interfaces.any(node), "it keeps an interface");
            assertTrue(String.join("\n", words).contains("sold"), () -> "it does not say why: " + words);
            table.row(node.name(), words.get(words.size() - 1));
        }
        Traffic.report("removal", figures(removed) + "\n" + table);
        latencyTarget("eviction by removal", removed);
    }

    /** Adds a peer in the place of one that went. */
    private FabricNode rejoin() {
        FabricNode node = fabric.addPeer(fabric.createToken(Role.PEER, 1));
        fabric.awaitMesh().requireComplete();
        return node;
    }

    @Test
    @Order(3)
    void aCascadeTakesAllWhoJoinedWithTheTokenOffEveryInterface() {

        List<Double> seconds = new ArrayList<>();
        for (int round = 0; round < Math.max(1, ROUNDS / 3); round++) {
            JoinToken token = fabric.createToken(Role.PEER, 2);
            Set<FabricNode> joined = Set.copyOf(fabric.addPeers(2, token));
            fabric.awaitMesh().requireComplete();
            Set<String> keys = new TreeSet<>(joined.stream()
                    .flatMap(node -> fabric.publicKeys(node).stream())
                    .collect(Collectors.toSet()));
            seconds.addAll(untilGone(
                    others(joined), keys, () -> fabric.runCliJson("token", "revoke", token.id(), "--cascade")));
            joined.forEach(node -> Await.until("its interface goes", () -> !Interfaces.any(node)));
            joined.forEach(node -> fabric.restClient().sendWithRetry("DELETE", path(node), null));
            joined.forEach(node -> Await.until("its agent ends", () -> !node.isRunning()));
        }
        Traffic.report("token revoke --cascade of two nodes, with the start of the command", figures(seconds));
        latencyTarget("eviction by token revocation", seconds);
    }
}
