package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.scale.dataplane.Conversations.Pair;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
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

/** Pre-shared keys are switched on, used, rotated and switched off while every packet between the peers is counted. */
@Tag("dataplane")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PresharedKeysTest {

    private final FabricCluster fabric = Traffic.shared();
    private final Rotations rotations = new Rotations(fabric);
    private final Traffic traffic = new Traffic(fabric);

    private FabricNode peer(int number) {
        return fabric.node("p" + number);
    }

    private Duration set(String state) {
        long start = System.nanoTime();
        fabric.runCliJson("mesh", "set", "--pre-shared-keys", state);
        Await.until("all nodes have keys for it", Await.DEFAULT_TIMEOUT, this::isDone);
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Returns whether no node is left to be rotated; no answer, as from a manager that is busy, counts as no. */
    private boolean isDone() {
        return fabric.restClient().get("/v1/mesh").path("toBeRotated").asLong(-1) == 0
                && fabric.nodes().stream().allMatch(rotations::isAtRest);
    }

    /** Returns the pre-shared keys by the names of the two ends, in order; each key as the first end has it. */
    private Map<String, String> presharedKeys() {
        Map<String, String> names = new HashMap<>();
        for (FabricNode node : fabric.nodes()) {
            names.put(node.publicKey(), node.name());
        }
        Map<String, String> keys = new TreeMap<>();
        for (FabricNode node : fabric.nodes()) {
            Interfaces.presharedKeys(node)
                    .forEach((peer, key) -> keys.put(node.name() + " " + names.getOrDefault(peer, peer), key));
        }
        return keys;
    }

    /** Checks that each pair of nodes has a key of its own, the same at both ends. */
    private void assertEachPairHasOne(Map<String, String> keys) {
        int nodes = fabric.nodes().size();
        assertEquals(nodes * (nodes - 1), keys.size(), keys.keySet().toString());
        assertEquals(nodes * (nodes - 1) / 2, Set.copyOf(keys.values()).size());
        keys.forEach((pair, key) -> {
            String[] ends = pair.split(" ", 2);
            assertEquals(key, keys.get(ends[1] + " " + ends[0]), pair);
        });
    }

    @Test
    @Order(1)
    void switchedOnAndRotatedTheyCostNoPacket() {
        List<Pair> pairs = Pair.all(fabric.peers());
        Traffic.Outcome outcome =
                traffic.during("pre-shared keys", pairs, new Pair(peer(1), peer(2)), Set.of(), talk -> {
                    Duration on = set("on");
                    Map<String, String> first = presharedKeys();
                    assertEachPairHasOne(first);
                    List<Duration> took = rotations.byHand(peer(1), 1);
                    Map<String, String> second = presharedKeys();
                    assertEachPairHasOne(second);
                    first.forEach((pair, key) -> {
                        if (pair.contains("p1")) {
                            assertNotEquals(key, second.get(pair), pair);
                        } else {
                            assertEquals(key, second.get(pair), pair);
                        }
                    });
                    return "all seven nodes had them after " + Durations.format(on) + "; a rotation: "
                            + Durations.format(took);
                });
        assertEquals(List.of(), outcome.faults());
    }

    /** The agent's interface is gone too, so that each pre-shared key comes from what the node has stored. */
    @Test
    @Order(2)
    void anAgentThatStartsWithoutManagersHasThem() {
        Map<String, String> before = presharedKeys();
        assertEachPairHasOne(before);
        List<FabricNode> managers = fabric.managers();
        FabricNode restarted = peer(2);
        List<Pair> pairs = Pair.star(restarted, fabric.peers());
        try (Conversations talk = Conversations.start(fabric, pairs, Traffic.PERIOD)) {
            talk.awaitAll(direction -> true, Await.DEFAULT_TIMEOUT);
            managers.forEach(FabricNode::kill);
            restarted.kill();
            Interfaces.kill(restarted);
            restarted.restart();
            Duration up = talk.awaitAll(direction -> true, Await.DEFAULT_TIMEOUT);
            assertEquals(before, presharedKeys());
            Traffic.report("pre-shared keys without managers", "all pairs talk after " + Durations.format(up));
        } finally {
            fabric.restart(managers);
        }
    }

    @Test
    @Order(3)
    void switchedOffTheyCostNoPacket() {
        Await.until("it is at rest", Await.DEFAULT_TIMEOUT, this::isDone);
        List<Pair> pairs = Pair.all(fabric.peers());
        Traffic.Outcome outcome =
                traffic.during("pre-shared keys go", pairs, new Pair(peer(1), peer(2)), Set.of(), talk -> {
                    Duration off = set("off");
                    assertEquals(Map.of(), presharedKeys());
                    return "no node had any after " + Durations.format(off);
                });
        assertEquals(List.of(), outcome.faults());
    }
}
