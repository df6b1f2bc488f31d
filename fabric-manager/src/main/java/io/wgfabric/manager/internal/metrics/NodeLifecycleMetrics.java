package io.wgfabric.manager.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.replica.StateTransition;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Counts joins and departures, and times key rotations. Thread-safe.
 *
 * <p>The values depend only on the replicated state, so all managers record the same ones, whichever of them received
 * the request or was the leader. Queries therefore aggregate managers with {@code max}, not {@code sum}.
 */
public final class NodeLifecycleMetrics {
    /** A rotation normally takes seconds, but waits minutes for a node that does not respond. */
    private static final Duration[] ROTATION_BUCKETS = LongStream.of(1, 2, 3, 5, 10, 20, 30, 60, 120, 300, 600, 1_200)
            .mapToObj(Duration::ofSeconds)
            .toArray(Duration[]::new);

    private enum DepartureReason {
        LEFT,
        REMOVED,
        EXPIRED;

        static DepartureReason of(RemovedNode tombstone) {
            Node node = tombstone.node();
            if (tombstone.by().id().equals(node.id().text())) {
                return LEFT;
            }
            boolean temporary = node.ephemeral() || node.expires() != null;
            return temporary && tombstone.by().kind() == Actor.Kind.SYSTEM ? EXPIRED : REMOVED;
        }
    }

    private final MeterRegistry registry;
    private final Timer completedRotations;
    private final Timer abortedRotations;
    private final Timer canceledRotations;

    /** Registers every series at zero, because Prometheus sees no increase in one that first appears as 1. */
    public NodeLifecycleMetrics(MeterRegistry registry) {
        this.registry = registry;
        completedRotations = rotations(registry, "completed");
        abortedRotations = rotations(registry, "aborted");
        canceledRotations = rotations(registry, "canceled");
        for (NodeRole role : NodeRole.values()) {
            joins(role);
            for (DepartureReason reason : DepartureReason.values()) {
                departures(role, reason);
            }
        }
    }

    /** Records the effects of one command. The cost is proportional to the number of nodes that it changed. */
    public void record(StateTransition transition) {
        // A command can change the same node several times.
        for (Event event : Set.copyOf(transition.events())) {
            if (event instanceof Event.NodeJoined joined) {
                transition
                        .after()
                        .node(joined.node())
                        .ifPresent(node -> joins(node.role()).increment());
            } else if (event instanceof Event.NodeChanged changed) {
                recordRotationIfEnded(changed.node(), transition);
            } else if (event instanceof Event.NodeRemoved left) {
                transition.after().removedNode(left.node()).ifPresent(this::recordDeparture);
                recordRotationIfEnded(left.node(), transition);
            }
        }
    }

    private void recordDeparture(RemovedNode tombstone) {
        departures(tombstone.node().role(), DepartureReason.of(tombstone)).increment();
    }

    private void recordRotationIfEnded(NodeId id, StateTransition transition) {
        KeyRotation rotation = transition.before().node(id).map(Node::rotation).orElse(null);
        Node node = transition.after().node(id).orElse(null);
        if (rotation == null || (node != null && node.rotation() != null)) {
            return;
        }

        Duration duration =
                Duration.between(rotation.started(), transition.after().time());
        if (node == null) {
            canceledRotations.record(duration);
            return;
        }
        // An aborted rotation can pass through the last phase too, but leaves the node with its old main key.
        boolean completed = node.keysValidSince().isAfter(rotation.started());
        (completed ? completedRotations : abortedRotations).record(duration);
    }

    private Counter joins(NodeRole role) {
        return Counter.builder("fabric.node.joins")
                .description("Number of nodes that joined the cluster through any manager")
                .tag("role", label(role))
                .register(registry);
    }

    private Counter departures(NodeRole role, DepartureReason reason) {
        return Counter.builder("fabric.node.departures")
                .description("Number of nodes that departed from the cluster, by reason: left, removed or expired")
                .tags("role", label(role), "reason", label(reason))
                .register(registry);
    }

    private static Timer rotations(MeterRegistry registry, String outcome) {
        return Timer.builder("fabric.key.rotation")
                .description("Duration of WireGuard key rotations: completed, aborted, or canceled by a departure")
                .tag("outcome", outcome)
                .serviceLevelObjectives(ROTATION_BUCKETS)
                .register(registry);
    }

    private static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
