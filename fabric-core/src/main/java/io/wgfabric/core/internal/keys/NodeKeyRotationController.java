package io.wgfabric.core.internal.keys;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.CommandSubmitter;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.protocol.internal.netmap.NodeVisibility;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the WireGuard key rotations of all nodes. It starts those that are due, and advances each one once the
 * other nodes have applied its current phase.
 */
public final class NodeKeyRotationController {
    /** How long a key rotation waits for in-flight packets. The wait starts once all nodes have applied a phase. */
    public static final Duration DRAIN_DELAY = Duration.ofMillis(500);

    /** The time limit for one phase of a node's key rotation. It keeps a stuck node from blocking other nodes. */
    public static final Duration PHASE_TIMEOUT = Duration.ofMinutes(4);

    /**
     * The silence after which a rotation stops waiting for a node. Its tunnels may still work until the old key is
     * removed.
     */
    public static final Duration SKIP_AFTER = Duration.ofMinutes(1);

    private static final Logger LOGGER = System.getLogger(NodeKeyRotationController.class.getName());

    private final CommandSubmitter submitter;
    private final NodePresenceTracker presence;
    private final KeyRotationScheduler scheduler = new KeyRotationScheduler();
    private final Map<NodeId, PhaseProgress> phases = new HashMap<>();

    /** Nodes that were too slow to acknowledge another node's key change. Skipped until they catch up. */
    private final Set<NodeId> stragglers = new HashSet<>();

    private @Nullable NodeVisibility visibility;

    /**
     * The progress of one key rotation phase. Records when this leader first saw the phase and when all other nodes had
     * applied it.
     */
    private record PhaseProgress(
            KeyRotation rotation,
            Instant startedAt,
            @Nullable Instant convergedSince) {}

    public NodeKeyRotationController(CommandSubmitter submitter, NodePresenceTracker presence) {
        this.submitter = submitter;
        this.presence = presence;
    }

    public void reset() {
        phases.clear();
        stragglers.clear();
        scheduler.reset();
    }

    public void prune(FabricStateView view) {
        phases.keySet().removeIf(id -> view.node(id).map(Node::rotation).isEmpty());
    }

    /** Starts the rotations that are due. */
    public void startDue(FabricStateView view) {
        Instant now = submitter.commandTime(view);
        List<Node> due = scheduler.due(view, presence, now);
        for (Node node : due) {
            scheduler.recordAttempt(view, node.id(), now);
            var unused = submitter.submit("rotate:" + node.id() + ":" + view.revision(), new RotateNodeKey(node.id()));
        }
    }

    public void advance(FabricStateView view, Node node) {
        KeyRotation rotation = node.rotation();
        if (rotation == null) {
            return;
        }
        Instant now = presence.now();
        PhaseProgress progress = phases.get(node.id());
        if (progress == null || !progress.rotation().equals(rotation)) {
            progress = new PhaseProgress(rotation, now, null);
        }
        List<NodeId> unconverged = unconverged(view, node, rotation);
        boolean converged = unconverged.stream().allMatch(this::isSkipped);
        Instant convergedSince = progress.convergedSince() == null ? now : progress.convergedSince();
        // A timeout would skip the silent nodes too, so a mass failure restarts the timer. Nodes can fake one, so the
        // rotation's age limits that.
        boolean isYoung =
                submitter.commandTime(view).isBefore(rotation.started().plus(NodePresenceTracker.MAX_WAIT));
        Instant startedAt = presence.isMassFailure() && isYoung ? now : progress.startedAt();
        phases.put(node.id(), new PhaseProgress(rotation, startedAt, converged ? convergedSince : null));
        boolean offline = presence.isOffline(node.id());
        boolean timedOut = presence.runningTimeSince(startedAt).compareTo(PHASE_TIMEOUT) >= 0;
        boolean drained = converged && !now.isBefore(convergedSince.plus(DRAIN_DELAY));
        if (timedOut
                && !offline
                && rotation.phase() == KeyRotationPhase.MOVE_OUT
                && skipStragglers(node, unconverged)) {
            phases.remove(node.id()); // restart the phase timer without the stragglers
            return;
        }
        switch (rotation.phase()) {
            case MOVE_OUT -> {
                if (drained || timedOut) {
                    submit(node, rotation, offline || timedOut, unconverged);
                }
            }
            case MOVE_BACK -> {
                // Proceed on timeout. A node that has not moved back loses its tunnel on the spare slot, but does not
                // block the other pairs.
                if (drained || timedOut) {
                    submit(node, rotation, false, unconverged);
                }
            }
            case WAITING -> {
                if (offline) {
                    submit(node, rotation, true, List.of());
                }
            }
            case REKEY_SPARE, READY, REKEY_MAIN -> {
                if (offline || timedOut) {
                    submit(node, rotation, true, List.of());
                }
            }
        }
    }

    /**
     * Stops waiting for nodes that are slow to apply a key rotation step. Otherwise, one node that never converges
     * would abort every key rotation.
     */
    private boolean skipStragglers(Node rotating, List<NodeId> unconverged) {
        List<NodeId> late = unconverged.stream().filter(id -> !isSkipped(id)).toList();
        if (late.isEmpty() || late.contains(rotating.id())) {
            return false;
        }
        String message =
                "Nodes {0} did not apply a WireGuard key change within {1} s; key rotations continue without them";
        LOGGER.log(Level.WARNING, message, late, PHASE_TIMEOUT.toSeconds());
        return stragglers.addAll(late);
    }

    /**
     * Returns the nodes that have not yet applied the current key rotation phase. Only nodes that the rotation affects
     * are included.
     */
    private List<NodeId> unconverged(FabricStateView view, Node rotating, KeyRotation rotation) {
        // Compare epochs too: a node still on a previous epoch has converged on obsolete state.
        StateVersion target = new StateVersion(view.stateVersion().epoch(), rotation.phaseRevision());
        NodeVisibility current = NodeVisibility.of(view, visibility);
        visibility = current;
        NodeVisibility.Scope scope = current.scopeOf(view, rotating);
        return view.nodes().stream()
                .filter(Node::isActive)
                .filter(node ->
                        node.hasAgent() && (node.id().equals(rotating.id()) || scope.sees(current.scopeOf(view, node))))
                .map(Node::id)
                .filter(id -> !isConverged(id, target))
                .toList();
    }

    private boolean isConverged(NodeId id, StateVersion target) {
        boolean converged = presence.last(id)
                .filter(last -> last.heartbeat().isConvergedAt(target, this::isSkipped))
                .isPresent();
        if (converged) {
            stragglers.remove(id);
        }
        return converged;
    }

    private boolean isSkipped(NodeId id) {
        return stragglers.contains(id) || presence.mayGiveUpOn(id, SKIP_AFTER);
    }

    private void submit(Node node, KeyRotation rotation, boolean abort, List<NodeId> unconverged) {
        String request = "rotation:" + node.id() + ":" + rotation.phase() + ":" + rotation.phaseRevision()
                + (abort ? ":abort" : "");
        var unused = submitter
                .submit(request, new AdvanceRotation(node.id(), rotation.phase(), abort))
                .thenAccept(outcome -> {
                    if (!(outcome instanceof CommandOutcome.Accepted)) {
                        return;
                    }
                    if (abort) {
                        String message = "Aborted the WireGuard key rotation of node {0} in phase {1}: the node is"
                                + " offline, or the phase has timed out";
                        LOGGER.log(Level.WARNING, message, node.id(), rotation.phase());
                    } else if (!unconverged.isEmpty()) {
                        String message = "Continuing the WireGuard key rotation of node {0} without"
                                + " waiting for lagging nodes {1}";
                        LOGGER.log(Level.INFO, message, node.id(), unconverged);
                    }
                });
    }
}
