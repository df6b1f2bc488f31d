package io.wgfabric.scale.dataplane;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** Rotates keys, and measures how long it takes. */
final class Rotations {
    private final FabricCluster fabric;

    Rotations(FabricCluster fabric) {
        this.fabric = fabric;
    }

    /**
     * Rotates a node's keys by {@code fabric node rotate}; returns how long each rotation took until the managers said
     * that it was over.
     */
    List<Duration> byHand(FabricNode node, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> {
                    Map<FabricNode, Set<String>> before = keys(List.of(node));
                    fabric.runCliJson("node", "rotate", node.name());
                    return awaitEnd(before);
                })
                .toList();
    }

    Map<FabricNode, Set<String>> keys(List<FabricNode> nodes) {
        Map<FabricNode, Set<String>> keys = new HashMap<>();
        nodes.forEach(node -> keys.put(node, FabricCluster.publicKeys(show(node))));
        return keys;
    }

    /** Asks for the rotation of a node and does not wait. */
    void begin(FabricNode node) {
        fabric.restClient().sendWithRetry("POST", "/v1/nodes/" + node.name() + "/rotate", null);
    }

    /** Waits until all these nodes are at rest with other keys on both planes. */
    Duration awaitEnd(Map<FabricNode, Set<String>> before) {
        return Await.until(
                "the rotation of " + before.keySet() + " ends",
                () -> before.entrySet().stream().allMatch(each -> {
                    JsonNode shown = show(each.getKey());
                    return isAtRest(shown) && hasTurned(shown, each.getValue());
                }));
    }

    /** Waits until each of these nodes has had other keys on both planes, whatever it does by then. */
    Duration awaitNewKeys(List<FabricNode> nodes) {
        Map<FabricNode, Set<String>> waiting = keys(nodes);
        return Await.until("new keys of " + nodes, Await.DEFAULT_TIMEOUT.multipliedBy(nodes.size()), () -> {
            waiting.entrySet().removeIf(each -> hasTurned(show(each.getKey()), each.getValue()));
            return waiting.isEmpty();
        });
    }

    /** Returns whether a node has other keys; no answer counts as no. */
    private static boolean hasTurned(JsonNode shown, Set<String> before) {
        return shown.path("keys").isObject()
                && FabricCluster.publicKeys(shown).stream().noneMatch(before::contains);
    }

    boolean isAtRest(FabricNode node) {
        return isAtRest(show(node));
    }

    /** Returns whether a node is at rest; no answer counts as no. */
    private static boolean isAtRest(JsonNode shown) {
        return shown.path("keys").isObject() && !shown.hasNonNull("rotation");
    }

    /** Returns a node as the managers see it; a missing node while none of them answers. */
    JsonNode show(FabricNode node) {
        return fabric.restClient().get("/v1/nodes/" + node);
    }

    /** Returns the phase of a node's rotation; empty at rest, or while no manager answers. */
    String phase(FabricNode node) {
        return show(node).path("rotation").asString("");
    }
}
