package io.wgfabric.core.manager;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.PresharedKeyState;
import io.wgfabric.core.presence.Presence;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the keys that are to be rotated unasked: those that are old enough ({@link MeshSettings#rotateEvery}), or of
 * another generation of pre-shared keys than is in force ({@link PresharedKeyState}). There are a few at a time, the oldest
 * first and only while nobody else rotates: each of a batch is one more that all others change interfaces for and shake
 * hands with at once, and nothing hurries. Confined to the conductor's thread.
 */
final class KeyAges {
    /** The greatest number of nodes that begin together. */
    static final int BATCH = 8;

    /** The number of nodes in the mesh for which one more may begin. */
    static final int SHARE = 16;

    /** The time that a node is left alone after its rotation was begun: one that was given up is tried again then. */
    static final Duration REST = Duration.ofMinutes(10);

    private final Map<NodeId, Try> tries = new HashMap<>();

    /** @param generation the generation of pre-shared keys that was in force then */
    private record Try(Instant begun, int generation) {}

    /** @param now the present time, by the clock that the state's times are of */
    List<Node> due(FabricView view, Presence presence, Instant now) {
        Duration age = view.cluster()
                .map(Cluster::meshSettings)
                .map(MeshSettings::rotateEvery)
                .orElse(null);
        int generation = inForce(view);
        tries.keySet().removeIf(id -> view.node(id).isEmpty());
        // Each node is looked at only once: there may be thousands, and the conductor asks five times a second.
        List<Node> wanting = new ArrayList<>();
        int active = 0;
        for (Node node : view.nodes()) {
            if (node.rotation() != null) {
                return List.of();
            }
            if (node.isActive() && !node.isDevice()) {
                active++;
                if (isOld(node, age, now) || isOfAnother(node, generation)) {
                    wanting.add(node);
                }
            }
        }
        return wanting.stream()
                .filter(node -> isRested(node, age, generation, now))
                .filter(node -> presence.hasTunnel(node.id()))
                // A node that is away could do nothing; it is due when it is back.
                .filter(node -> presence.status(node.id()) == Presence.Status.ONLINE)
                .sorted(Comparator.comparing(Node::keysValidSince))
                .limit(together(active))
                .toList();
    }

    /** Returns the number of nodes that begin together, in a mesh of {@code nodes}. */
    static int together(int nodes) {
        return Math.min(BATCH, 1 + nodes / SHARE);
    }

    private static int inForce(FabricView view) {
        return view.cluster()
                .map(Cluster::presharedKeys)
                .map(PresharedKeyState::activeGeneration)
                .orElse(0);
    }

    private static boolean isOld(Node node, @Nullable Duration age, Instant now) {
        return age != null && !node.keysValidSince().plus(age).isAfter(now);
    }

    private static boolean isOfAnother(Node node, int generation) {
        return node.keys().generation(InterfaceSlot.MAIN) != generation
                || node.keys().generation(InterfaceSlot.SPARE) != generation;
    }

    /** Whether a node was left alone for long enough; a rotation for another generation does not count. */
    private boolean isRested(Node node, @Nullable Duration age, int generation, Instant now) {
        Try last = tries.get(node.id());
        Duration rest = age != null && age.compareTo(REST) < 0 ? age : REST;
        return last == null
                || last.generation() != generation
                || !last.begun().plus(rest).isAfter(now);
    }

    void begin(FabricView view, NodeId node, Instant now) {
        tries.put(node, new Try(now, inForce(view)));
    }

    /** Forgets all tries, since another manager leads. */
    void forget() {
        tries.clear();
    }
}
