package io.wgfabric.core.internal.keys;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.PresharedKeyState;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects the nodes whose WireGuard keys are due for automatic rotation. Those keys are older than
 * {@link MeshSettings#rotateEvery} or do not use the active PSK generation ({@link PresharedKeyState}).
 *
 * <p>Batches are small, take the oldest keys first and start only while no rotation is in progress, because every other
 * node must switch interfaces and handshake with each node in the batch. Confined to the leader controller's thread.
 */
final class KeyRotationScheduler {
    static final int MAX_BATCH_SIZE = 8;

    static final int NODES_PER_ROTATION = 16;

    /** The minimum delay before a node's aborted key rotation is retried. */
    static final Duration RETRY_DELAY = Duration.ofMinutes(10);

    private final Map<NodeId, Attempt> attempts = new HashMap<>();

    /** The most recent attempt to rotate a node's keys. {@code generation} is the PSK version at its start. */
    private record Attempt(Instant startedAt, int generation) {}

    /** Returns the nodes that should start a key rotation. {@code now} is on the cluster state's clock. */
    List<Node> due(FabricStateView view, NodePresenceTracker presence, Instant now) {
        Duration maxAge = view.cluster()
                .map(Cluster::meshSettings)
                .map(MeshSettings::rotateEvery)
                .orElse(null);
        int generation = activePskGeneration(view);
        attempts.keySet().removeIf(id -> view.node(id).isEmpty());
        // Use a single pass: there may be thousands of nodes, and this runs at least once a second.
        List<Node> candidates = new ArrayList<>();
        int active = 0;
        for (Node node : view.nodes()) {
            if (node.rotation() != null) {
                return List.of();
            }
            if (node.isActive() && node.hasAgent()) {
                active++;
                if (isOld(node, maxAge, now) || hasStalePsk(node, generation)) {
                    candidates.add(node);
                }
            }
        }
        return candidates.stream()
                .filter(node -> mayRetry(node, maxAge, generation, now))
                .filter(node -> presence.hasTunnel(node.id()))
                // An offline node cannot rotate; it becomes due when it returns.
                .filter(node -> presence.status(node.id()) == NodePresenceTracker.Status.ONLINE)
                .sorted(Comparator.comparing(Node::keysValidSince))
                .limit(batchSize(active))
                .toList();
    }

    static int batchSize(int nodes) {
        return Math.min(MAX_BATCH_SIZE, 1 + nodes / NODES_PER_ROTATION);
    }

    private static int activePskGeneration(FabricStateView view) {
        return view.cluster()
                .map(Cluster::presharedKeys)
                .map(PresharedKeyState::activeGeneration)
                .orElse(0);
    }

    private static boolean isOld(Node node, @Nullable Duration maxAge, Instant now) {
        return maxAge != null && !node.keysValidSince().plus(maxAge).isAfter(now);
    }

    private static boolean hasStalePsk(Node node, int generation) {
        return node.keys().generation(InterfaceSlot.MAIN) != generation
                || node.keys().generation(InterfaceSlot.SPARE) != generation;
    }

    /**
     * Returns whether enough time has passed to retry a node's key rotation. Attempts for another PSK generation are
     * ignored.
     */
    private boolean mayRetry(Node node, @Nullable Duration maxAge, int generation, Instant now) {
        Attempt last = attempts.get(node.id());
        Duration delay = maxAge != null && maxAge.compareTo(RETRY_DELAY) < 0 ? maxAge : RETRY_DELAY;
        return last == null
                || last.generation() != generation
                || !last.startedAt().plus(delay).isAfter(now);
    }

    void recordAttempt(FabricStateView view, NodeId node, Instant now) {
        attempts.put(node, new Attempt(now, activePskGeneration(view)));
    }

    void reset() {
        attempts.clear();
    }
}
