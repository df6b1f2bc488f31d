package io.wgfabric.scale.dataplane;

import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** Triggers WireGuard key rotations and measures their duration. */
public final class KeyRotationDriver {
    private final ClusterDriver fabric;

    public KeyRotationDriver(ClusterDriver fabric) {
        this.fabric = fabric;
    }

    /** Runs {@code fabric node rotate} repeatedly and returns how long each key rotation took. */
    List<Duration> rotateWithCli(NodeDriver node, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> {
                    Map<NodeDriver, Set<String>> oldKeys = currentKeys(List.of(node));
                    fabric.runCliJson("node", "rotate", node.name());
                    return awaitCompletion(oldKeys);
                })
                .toList();
    }

    /** Requests the key rotations of all given nodes at once, and waits for them. */
    public void rotate(List<NodeDriver> nodes) {
        Map<NodeDriver, Set<String>> oldKeys = new HashMap<>();
        nodes.forEach(node -> oldKeys.put(
                node, ClusterDriver.publicKeys(fabric.restClient().sendWithRetry("GET", "/v1/nodes/" + node, null))));
        nodes.forEach(this::startRotation);
        awaitCompletion(oldKeys);
    }

    /** Turns pre-shared keys {@code on} or {@code off}, and waits for the resulting key rotations. */
    public Duration setPresharedKeys(String state) {
        long start = System.nanoTime();
        fabric.runCliJson("mesh", "set", "--pre-shared-keys", state);
        Await.until("all nodes to apply the PSK setting", this::isRotationComplete);
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Returns whether no node still needs a key rotation. Returns false if the manager is too busy to respond. */
    boolean isRotationComplete() {
        return fabric.restClient().get("/v1/mesh").path("pendingRotations").asLong(-1) == 0
                && fabric.nodes().stream().allMatch(this::isIdle);
    }

    Map<NodeDriver, Set<String>> currentKeys(List<NodeDriver> nodes) {
        Map<NodeDriver, Set<String>> keys = new HashMap<>();
        nodes.forEach(node -> keys.put(node, ClusterDriver.publicKeys(fetchNode(node))));
        return keys;
    }

    void startRotation(NodeDriver node) {
        fabric.restClient().sendWithRetry("POST", "/v1/nodes/" + node.name() + "/rotate", null);
    }

    /**
     * Waits until the given nodes have finished their key rotation. Both WireGuard interfaces of each node must have
     * new keys.
     */
    Duration awaitCompletion(Map<NodeDriver, Set<String>> oldKeys) {
        return Await.until(
                "the key rotation of " + oldKeys.keySet() + " to complete",
                () -> oldKeys.entrySet().stream().allMatch(entry -> {
                    JsonNode nodeJson = fetchNode(entry.getKey());
                    return isIdle(nodeJson) && hasNewKeys(nodeJson, entry.getValue());
                }));
    }

    /** Waits until every given node has replaced all of its WireGuard keys, and returns the elapsed time. */
    Duration awaitNewKeys(List<NodeDriver> nodes) {
        Map<NodeDriver, Set<String>> pending = currentKeys(nodes);
        return Await.until("new keys on " + nodes, Await.DEFAULT_TIMEOUT.multipliedBy(nodes.size()), () -> {
            pending.entrySet().removeIf(entry -> hasNewKeys(fetchNode(entry.getKey()), entry.getValue()));
            return pending.isEmpty();
        });
    }

    /** Returns whether all of a node's keys have changed. False if no manager responded. */
    private static boolean hasNewKeys(JsonNode nodeJson, Set<String> oldKeys) {
        return nodeJson.path("keys").isObject()
                && ClusterDriver.publicKeys(nodeJson).stream().noneMatch(oldKeys::contains);
    }

    boolean isIdle(NodeDriver node) {
        return isIdle(fetchNode(node));
    }

    /** Returns whether a node has no key rotation in progress. False if no manager responded. */
    private static boolean isIdle(JsonNode nodeJson) {
        return nodeJson.path("keys").isObject() && !nodeJson.hasNonNull("rotation");
    }

    /** Fetches a node's description from the REST API. Returns Jackson's {@code MissingNode} if no manager responds. */
    JsonNode fetchNode(NodeDriver node) {
        return fabric.restClient().get("/v1/nodes/" + node);
    }

    /** Returns a node's key rotation phase. Empty if the node is not rotating or no manager responds. */
    String phase(NodeDriver node) {
        return fetchNode(node).path("rotation").asString("");
    }
}
