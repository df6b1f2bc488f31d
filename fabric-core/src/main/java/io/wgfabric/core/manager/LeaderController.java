package io.wgfabric.core.manager;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.Command.RetireSigningKey;
import io.wgfabric.api.Command.RotateNodeKey;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.api.node.ManagerServices;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.SigningKeyGenerations;
import io.wgfabric.api.security.SigningKeyType;
import io.wgfabric.api.security.Token;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.netmap.SpokeNetmapFactory;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.state.InternalCommand.AdvanceRotation;
import io.wgfabric.core.state.InternalCommand.EndQuarantine;
import io.wgfabric.core.state.InternalCommand.RaiseLevel;
import io.wgfabric.core.state.InternalCommand.UseSigningKey;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The control loop on the Raft leader. It reconciles the voters with the membership, raises the feature level once all
 * managers support it, starts and advances key rotations, fails over to standbys, removes offline ephemeral nodes and
 * expired devices, and ends expired quarantines.
 *
 * <p>Ticks are level-triggered and idempotent, so a new leader resumes where the old one stopped. Confined to the
 * thread that calls {@link #tick}.
 */
public final class LeaderController {
    /** The interval between ticks while work is in progress. */
    public static final Duration TICK_INTERVAL = Duration.ofMillis(200);

    /**
     * How long all nodes must have been converged before an interface slot is rekeyed, so that in-flight packets can
     * drain.
     */
    public static final Duration DRAIN_DELAY = Duration.ofMillis(500);

    /** The maximum duration of a rotation phase, so that one stuck node cannot block the others. */
    public static final Duration PHASE_TIMEOUT = Duration.ofMinutes(4);

    /**
     * How long a node must be silent before a key rotation proceeds without it. This exceeds the offline threshold
     * because a node's tunnels may work while its heartbeats are late or lost, and it drops packets if the old key is
     * removed.
     */
    public static final Duration SKIP_SILENT_AFTER = Duration.ofMinutes(1);

    /** How long a new signing key is published before it becomes active. Connected managers learn of it much sooner. */
    static final Duration KEY_ACTIVATION_DELAY = Duration.ofSeconds(5);

    /** How long netmaps signed with the previous key remain trusted, for the sake of lagging managers. */
    static final Duration NETMAP_KEY_OVERLAP = Duration.ofMinutes(1);

    /** How long the previous CA remains trusted: as long as an offline node could still renew a certificate from it. */
    static final Duration CA_OVERLAP =
            CertificateAuthority.NODE_CERT_LIFETIME.plus(CertificateRenewalPolicy.GRACE_PERIOD);

    /** The timeout for a Raft membership change; a learner may have a lot to catch up on. */
    private static final Duration VOTER_CHANGE_TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOGGER = System.getLogger(LeaderController.class.getName());

    private final Fabric fabric;
    private final ReplicatedLog log;
    private final PresenceTracker presence;
    private final InstantSource clock;
    private final Map<NodeId, PhaseProgress> phases = new HashMap<>();
    private final KeyRotationScheduler rotationScheduler = new KeyRotationScheduler();

    /** When each ephemeral node was last seen in quarantine, during which its heartbeats are deliberately ignored. */
    private final Map<NodeId, Instant> lastQuarantined = new HashMap<>();

    /**
     * Nodes that made another node's rotation phase time out. Rotations do not wait for them until they converge again.
     */
    private final Set<NodeId> stragglers = new HashSet<>();

    /** The start of this manager's current leadership, by the presence clock. */
    private @Nullable Instant leaderSince;

    private CompletionStage<?> voterChange = CompletableFuture.completedFuture(null);
    private CompletionStage<?> levelRaise = CompletableFuture.completedFuture(null);
    private CompletionStage<?> pendingFailover = CompletableFuture.completedFuture(null);
    private CompletionStage<?> signingKeyChange = CompletableFuture.completedFuture(null);

    /** In-flight commands that end quarantines or remove expired devices. */
    private final Map<NodeId, CompletionStage<?>> pendingExpirations = new HashMap<>();

    /**
     * The progress of one key rotation phase, as observed by this leader.
     *
     * @param startedAt when this leader first saw the phase
     * @param convergedSince since when all other nodes have been converged, or null
     */
    private record PhaseProgress(
            KeyRotation rotation,
            Instant startedAt,
            @Nullable Instant convergedSince) {}

    /**
     * @param presence tracks node liveness; its clock measures elapsed time
     * @param clock the clock against which commands are evaluated
     */
    public LeaderController(Fabric fabric, ReplicatedLog log, PresenceTracker presence, InstantSource clock) {
        this.fabric = fabric;
        this.log = log;
        this.presence = presence;
        this.clock = clock;
    }

    /**
     * Returns whether traffic depends on prompt heartbeats: during a key rotation, or if a standby router or gateway
     * may take over.
     */
    public static boolean needsFastHeartbeats(FabricView view) {
        return view.nodes().stream()
                .anyMatch(node -> node.rotation() != null
                        || node.isGateway()
                        || !node.routing().approved().isEmpty());
    }

    /** Runs one reconcile pass. Never blocks on the network. */
    public void tick() {
        LogStatus status = log.status();
        if (!status.isLeader()) {
            phases.clear();
            lastQuarantined.clear();
            stragglers.clear();
            rotationScheduler.reset();
            leaderSince = null;
            return;
        }
        Instant leaderStart = leaderSince == null ? presence.now() : leaderSince;
        leaderSince = leaderStart;
        // Drop completed commands before taking the view, so that the view includes their effects.
        pendingExpirations
                .values()
                .removeIf(pending -> pending.toCompletableFuture().isDone());
        FabricView view = fabric.view();
        reconcileVoters(view, status);
        raiseLevel(view);
        for (SigningKeyType key : SigningKeyType.values()) {
            advanceSigningKey(view, key);
        }
        rotateOldKeys(view);
        failOver(view);
        for (Node node : view.nodes()) {
            KeyRotation rotation = node.rotation();
            if (rotation != null) {
                advanceRotation(view, node, rotation);
            }
            if (node.ephemeral()) {
                removeIfOffline(node, leaderStart);
            }
            endQuarantineIfExpired(view, node);
            removeIfExpired(view, node);
        }
        lastQuarantined.keySet().removeIf(id -> view.node(id).isEmpty());
        phases.keySet().removeIf(id -> view.node(id).map(Node::rotation).isEmpty());
    }

    private void failOver(FabricView view) {
        if (pendingFailover.toCompletableFuture().isDone()) {
            int sequence = 0;
            for (Command command : new FailoverPlanner(view, presence).plan()) {
                pendingFailover = submit("failover:" + view.revision() + ":" + sequence++, command);
            }
        }
    }

    private void removeIfExpired(FabricView view, Node node) {
        Instant expires = node.expires();
        if (expires != null
                && !pendingExpirations.containsKey(node.id())
                && !latest(clock.instant(), view.time()).isBefore(expires)) {
            pendingExpirations.put(
                    node.id(),
                    submit("expired:" + node.id() + ":" + view.revision(), new RemoveNode(node.id(), "expired")));
        }
    }

    private void rotateOldKeys(FabricView view) {
        Instant now = latest(clock.instant(), view.time());
        for (Node node : rotationScheduler.due(view, presence, now)) {
            rotationScheduler.recordAttempt(view, node.id(), now);
            var unused = submit("rotate:" + node.id() + ":" + view.revision(), new RotateNodeKey(node.id()));
        }
    }

    /**
     * Removes an ephemeral node whose grace period has elapsed. The period starts at the last heartbeat that any
     * manager received, but not before this manager became leader, since it may not have the others' gossip yet.
     * Quarantined nodes are kept for an operator to inspect.
     */
    private void removeIfOffline(Node node, Instant leaderStart) {
        Instant now = presence.now();
        if (node.isQuarantined()) {
            lastQuarantined.put(node.id(), now);
            return;
        }
        Instant silentSince = latest(
                latest(presence.silentSince(node.id()), leaderStart),
                lastQuarantined.getOrDefault(node.id(), leaderStart));
        Duration grace = node.gracePeriod();
        if (Duration.between(silentSince, now).compareTo(grace) >= 0) {
            var unused = submit(
                    "ephemeral:" + node.id(),
                    new RemoveNode(node.id(), "ephemeral, and away for " + grace.toSeconds() + " s"));
        }
    }

    private static Instant latest(Instant a, Instant b) {
        return a.isBefore(b) ? b : a;
    }

    private void endQuarantineIfExpired(FabricView view, Node node) {
        Instant until = node.status().until();
        if (node.isQuarantined()
                && until != null
                && !pendingExpirations.containsKey(node.id())
                && !latest(clock.instant(), view.time()).isBefore(until)) {
            pendingExpirations.put(
                    node.id(),
                    submit(
                            "quarantine:" + node.id() + ":" + until + ":" + view.revision(),
                            new EndQuarantine(node.id(), until)));
        }
    }

    /**
     * Raises the feature level to the highest that all managers support. The state machine checks their support again.
     */
    private void raiseLevel(FabricView view) {
        int level = view.cluster().map(Cluster::level).orElse(Integer.MAX_VALUE);
        OptionalInt supported = view.managers().stream()
                .map(Node::services)
                .filter(Objects::nonNull)
                .mapToInt(ManagerServices::maxFeatureLevel)
                .min();
        if (supported.isPresent()
                && supported.getAsInt() > level
                && levelRaise.toCompletableFuture().isDone()) {
            int target = supported.getAsInt();
            levelRaise = submit("level:" + target + ":" + view.revision(), new RaiseLevel(target));
        }
    }

    /** Activates a published signing key, or retires the previous key once it is no longer needed. */
    private void advanceSigningKey(FabricView view, SigningKeyType key) {
        SigningKeyGenerations keys = view.signingKeyGenerations(key);
        if (keys.isStable() || !signingKeyChange.toCompletableFuture().isDone()) {
            return;
        }
        String requestId = "signing-key:" + key.text() + ":" + keys.oldest() + ":" + view.revision();
        if (keys.used() < keys.newest()) {
            if (!clock.instant().isBefore(keys.since().plus(KEY_ACTIVATION_DELAY))) {
                signingKeyChange = submit(requestId, new UseSigningKey(key, keys.newest()));
            }
        } else if (canRetire(view, key, keys)) {
            signingKeyChange = submit(requestId, new RetireSigningKey(key, keys.oldest()));
        }
    }

    /** Returns whether nothing that is still valid depends on the previous key. */
    private boolean canRetire(FabricView view, SigningKeyType key, SigningKeyGenerations keys) {
        return switch (key) {
            case CONFIG -> hasOverlapElapsed(keys, NETMAP_KEY_OVERLAP);
            case TOKEN -> hasNoUsableToken(view, keys.since());
            case AUTHORITY -> hasOverlapElapsed(keys, CA_OVERLAP) && hasNoUsableToken(view, keys.since());
        };
    }

    private boolean hasOverlapElapsed(SigningKeyGenerations keys, Duration overlap) {
        return !clock.instant().isBefore(keys.since().plus(overlap));
    }

    /**
     * Returns whether no join token created up to the given time is still usable. Such tokens carry the old key's
     * signature and the old CA's pin.
     */
    private boolean hasNoUsableToken(FabricView view, Instant createdUntil) {
        Instant now = clock.instant();
        return view.tokens().stream()
                .filter(token -> !token.created().isAfter(createdUntil))
                .map(token -> token.stateAt(now))
                .noneMatch(state -> state == Token.State.VALID || state == Token.State.NOT_YET_VALID);
    }

    /** Adds or removes one voter at a time, as Raft requires. */
    private void reconcileVoters(FabricView view, LogStatus status) {
        if (!voterChange.toCompletableFuture().isDone()) {
            return;
        }
        Optional<String> joining = view.managers().stream()
                .filter(Node::isActive)
                .map(node -> node.id().text())
                .filter(id ->
                        !status.voters().contains(id) && status.connected().contains(id))
                .findFirst();
        Optional<String> leaving = status.voters().stream()
                .filter(id -> NodeId.isValid(id) && mustLeave(view, status, new NodeId(id)))
                .findFirst();
        // Remove before adding, so that a learner that never catches up cannot keep a dead manager in the voter set.
        if (leaving.isPresent()) {
            voterChange = logVoterChange("remove", leaving.get(), log.removeVoter(leaving.get(), VOTER_CHANGE_TIMEOUT));
        } else if (joining.isPresent()) {
            voterChange = logVoterChange("add", joining.get(), log.addVoter(joining.get(), VOTER_CHANGE_TIMEOUT));
        }
    }

    /**
     * Returns whether a voter must be removed. A quarantined manager regains its vote on release, so it is removed only
     * if the remaining voters have a quorum.
     */
    private static boolean mustLeave(FabricView view, LogStatus status, NodeId id) {
        Optional<Node> node = view.node(id);
        if (node.isEmpty()) {
            return !view.nodes().isEmpty();
        }
        long connectedVoters = status.voters().stream()
                .filter(voter -> !voter.equals(id.text()) && status.connected().contains(voter))
                .count();
        return !node.get().isActive() && connectedVoters >= (status.voters().size() - 1) / 2 + 1;
    }

    private static CompletionStage<?> logVoterChange(String action, String voter, CompletionStage<Void> change) {
        return change.whenComplete((done, failure) -> {
            if (failure == null) {
                LOGGER.log(Level.INFO, "Raft voter change completed: {0} {1}", action, voter);
            } else {
                LOGGER.log(
                        Level.DEBUG,
                        "Raft voter change failed and will be retried: {0} {1}: {2}",
                        action,
                        voter,
                        failure.getMessage());
            }
        });
    }

    private void advanceRotation(FabricView view, Node node, KeyRotation rotation) {
        Instant now = presence.now();
        PhaseProgress progress = phases.get(node.id());
        if (progress == null || !progress.rotation().equals(rotation)) {
            progress = new PhaseProgress(rotation, now, null);
        }
        List<NodeId> unconverged = unconverged(view, node, rotation);
        boolean converged = unconverged.stream().allMatch(this::isSkipped);
        Instant convergedSince = progress.convergedSince() == null ? now : progress.convergedSince();
        phases.put(node.id(), new PhaseProgress(rotation, progress.startedAt(), converged ? convergedSince : null));
        boolean offline = presence.status(node.id()) == PresenceTracker.Status.OFFLINE;
        boolean timedOut = !now.isBefore(progress.startedAt().plus(PHASE_TIMEOUT));
        boolean drained = converged && !now.isBefore(convergedSince.plus(DRAIN_DELAY));
        if (timedOut
                && !offline
                && rotation.phase() == KeyRotation.Phase.MOVE_OUT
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

    /** Stops waiting for late nodes. Otherwise, one node that never converges would abort every key rotation. */
    private boolean skipStragglers(Node rotating, List<NodeId> unconverged) {
        List<NodeId> late = unconverged.stream().filter(id -> !isSkipped(id)).toList();
        if (late.isEmpty() || late.contains(rotating.id())) {
            return false;
        }
        LOGGER.log(
                Level.WARNING,
                "Nodes {0} did not converge within {1} s of a key rotation"
                        + " phase; skipping them until they converge",
                late,
                PHASE_TIMEOUT.toSeconds());
        return stragglers.addAll(late);
    }

    /**
     * Returns the nodes that have the rotating node in their netmap and have not reported convergence on the current
     * phase.
     */
    private List<NodeId> unconverged(FabricView view, Node rotating, KeyRotation rotation) {
        // Compare epochs too: a node still on a previous epoch has converged on obsolete state.
        StateVersion target = new StateVersion(view.stateVersion().epoch(), rotation.since());
        return view.nodes().stream()
                .filter(Node::isActive)
                .filter(node -> !node.isDevice() && SpokeNetmapFactory.affects(view, rotating, node))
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
        return stragglers.contains(id) || presence.silence(id).compareTo(SKIP_SILENT_AFTER) >= 0;
    }

    private void submit(Node node, KeyRotation rotation, boolean abort, List<NodeId> unconverged) {
        var unused = submit(
                        "rotation:" + node.id() + ":" + rotation.phase() + ":" + rotation.since()
                                + (abort ? ":abort" : ""),
                        new AdvanceRotation(node.id(), rotation.phase(), abort))
                .thenAccept(outcome -> {
                    if (outcome instanceof Outcome.Accepted && !unconverged.isEmpty()) {
                        LOGGER.log(
                                Level.INFO,
                                "Key rotation of node {0} advanced past phase {1} without waiting for {2}",
                                node.id(),
                                rotation.phase(),
                                unconverged);
                    }
                });
    }

    private CompletionStage<Outcome> submit(String request, Command command) {
        return fabric.submit(Actor.system("conductor"), new RequestId(request), command)
                .whenComplete((outcome, failure) -> {
                    if (failure != null) {
                        LOGGER.log(Level.DEBUG, "Command {0} was not committed: {1}", request, failure.getMessage());
                    } else if (outcome instanceof Outcome.Rejected rejected) {
                        LOGGER.log(
                                Level.DEBUG,
                                "{0}: {1}",
                                request,
                                rejected.rejection().message());
                    }
                });
    }
}
