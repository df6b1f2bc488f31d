package io.wgfabric.core.manager;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.Command.RetireSigningKey;
import io.wgfabric.api.Command.RotateNodeKey;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.KeyRotation;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.StateVersion;
import io.wgfabric.api.Token;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.netmap.NetmapViews;
import io.wgfabric.core.presence.Presence;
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
 * Does the work of the leading manager that nobody asks for: makes the quorum follow the membership, raises the
 * cluster's level once every manager knows the next, rotates keys that are old, takes rotations from phase to phase,
 * lets standbys take over, removes ephemeral nodes that have gone and devices that have expired, and ends quarantines
 * whose time is over. Level-triggered and idempotent: each tick looks at what is and does what is missing, so a new
 * leader goes on where the old one died. Confined to the thread that ticks.
 */
public final class Conductor {
    /** The time between two ticks while something is under way. */
    public static final Duration TICK = Duration.ofMillis(200);

    /**
     * The time that all nodes must have been settled before a plane is given a new key: packets under way still arrive.
     */
    public static final Duration LINGER = Duration.ofMillis(500);

    /** The longest time for a phase: a node that cannot do its part must not keep the others from theirs. */
    public static final Duration PHASE_LIMIT = Duration.ofMinutes(4);

    /**
     * The time that a node must have been silent before a rotation goes on without it. It is longer than it takes to
     * call a node offline: heartbeats may be late, or reach no manager, while its tunnels carry packets, and whoever
     * still talks to the old key when that goes loses them.
     */
    public static final Duration LEFT_BEHIND_AFTER = Duration.ofMinutes(1);

    /** The time that a new signing key is known before it signs: managers that are in touch hear of it in far less. */
    static final Duration KEY_KNOWN = Duration.ofSeconds(5);

    /** The time for which configurations signed with the old key are still believed, for managers that lag behind. */
    static final Duration CONFIG_OVERLAP = Duration.ofMinutes(1);

    /**
     * The time for which the old authority is believed: a node that was away with a certificate of it can come back as
     * long as it could renew that.
     */
    static final Duration AUTHORITY_OVERLAP =
            CertificateAuthority.NODE_CERT_LIFETIME.plus(CertificateRenewalPolicy.GRACE_PERIOD);

    /** The longest time for a change of the quorum; a learner may have much to catch up. */
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOGGER = System.getLogger(Conductor.class.getName());

    private final Fabric fabric;
    private final ReplicatedLog log;
    private final Presence presence;
    private final InstantSource clock;
    private final Map<NodeId, Watched> watched = new HashMap<>();
    private final KeyAges ages = new KeyAges();

    /** The last time that each ephemeral node was seen in quarantine: its heartbeats are not heard then, on purpose. */
    private final Map<NodeId, Instant> excused = new HashMap<>();

    /**
     * The nodes for which a phase of another's rotation took as long as it may: nobody waits for them again before they
     * follow one.
     */
    private final Set<NodeId> laggards = new HashSet<>();

    /** The time since which this manager leads without a break, by the clock of presence. */
    private @Nullable Instant leadingSince;

    private CompletionStage<?> change = CompletableFuture.completedFuture(null);
    private CompletionStage<?> raise = CompletableFuture.completedFuture(null);
    private CompletionStage<?> takeover = CompletableFuture.completedFuture(null);
    private CompletionStage<?> turn = CompletableFuture.completedFuture(null);

    /** The commands that end quarantines or remove expired devices, and are not decided yet. */
    private final Map<NodeId, CompletionStage<?>> ending = new HashMap<>();

    /**
     * A phase of a node's rotation as this leader has seen it.
     *
     * @param began the time when this leader first saw the phase
     * @param settled the time since which all others have been settled, or null
     */
    private record Watched(
            KeyRotation rotation, Instant began, @Nullable Instant settled) {}

    /**
     * @param presence its clock measures how long something takes
     * @param clock the clock by which commands are decided
     */
    public Conductor(Fabric fabric, ReplicatedLog log, Presence presence, InstantSource clock) {
        this.fabric = fabric;
        this.log = log;
        this.presence = presence;
        this.clock = clock;
    }

    /** Whether packets wait for what heartbeats say: in a rotation, and where a standby or a gateway may take over. */
    public static boolean isUrgent(FabricView view) {
        return view.nodes().stream()
                .anyMatch(node -> node.rotation() != null
                        || node.isGateway()
                        || !node.routing().approved().isEmpty());
    }

    /** Does what is missing now; never blocks on the network. */
    public void tick() {
        LogStatus status = log.status();
        if (!status.isLeader()) {
            watched.clear();
            excused.clear();
            laggards.clear();
            ages.forget();
            leadingSince = null;
            return;
        }
        Instant led = leadingSince == null ? presence.now() : leadingSince;
        leadingSince = led;
        // Commands that are done are dropped before the view is taken, which then shows what they did.
        ending.values().removeIf(end -> end.toCompletableFuture().isDone());
        FabricView view = fabric.view();
        changeQuorum(view, status);
        raiseLevel(view);
        for (SigningKeyType key : SigningKeyType.values()) {
            turnKeys(view, key);
        }
        rotateOldKeys(view);
        failOver(view);
        for (Node node : view.nodes()) {
            KeyRotation rotation = node.rotation();
            if (rotation != null) {
                advance(view, node, rotation);
            }
            if (node.ephemeral()) {
                removeIfAway(node, led);
            }
            endQuarantineIfOver(view, node);
            removeIfExpired(view, node);
        }
        excused.keySet().removeIf(id -> view.node(id).isEmpty());
        watched.keySet().removeIf(id -> view.node(id).map(Node::rotation).isEmpty());
    }

    private void failOver(FabricView view) {
        if (takeover.toCompletableFuture().isDone()) {
            int number = 0;
            for (Command command : new Failover(view, presence).due()) {
                takeover = submit("failover:" + view.revision() + ":" + number++, command);
            }
        }
    }

    private void removeIfExpired(FabricView view, Node node) {
        Instant expires = node.expires();
        if (expires != null
                && !ending.containsKey(node.id())
                && !later(clock.instant(), view.time()).isBefore(expires)) {
            ending.put(
                    node.id(),
                    submit("expired:" + node.id() + ":" + view.revision(), new RemoveNode(node.id(), "expired")));
        }
    }

    private void rotateOldKeys(FabricView view) {
        Instant now = later(clock.instant(), view.time());
        for (Node node : ages.due(view, presence, now)) {
            ages.begin(view, node.id(), now);
            var unused = submit("rotate:" + node.id() + ":" + view.revision(), new RotateNodeKey(node.id()));
        }
    }

    /**
     * Removes an ephemeral node after its grace time. That counts from the newest time that any manager has heard of
     * the node, but not from before this manager led: it may not have been told yet what the others heard. A
     * quarantined node is not heard and stays, for an operator to look at.
     */
    private void removeIfAway(Node node, Instant led) {
        Instant now = presence.now();
        if (node.isQuarantined()) {
            excused.put(node.id(), now);
            return;
        }
        Instant from = later(later(presence.silentSince(node.id()), led), excused.getOrDefault(node.id(), led));
        Duration grace = node.gracePeriod();
        if (Duration.between(from, now).compareTo(grace) >= 0) {
            var unused = submit(
                    "ephemeral:" + node.id(),
                    new RemoveNode(node.id(), "ephemeral, and away for " + grace.toSeconds() + " s"));
        }
    }

    private static Instant later(Instant one, Instant other) {
        return one.isBefore(other) ? other : one;
    }

    private void endQuarantineIfOver(FabricView view, Node node) {
        Instant until = node.status().until();
        if (node.isQuarantined()
                && until != null
                && !ending.containsKey(node.id())
                && !later(clock.instant(), view.time()).isBefore(until)) {
            ending.put(
                    node.id(),
                    submit(
                            "quarantine:" + node.id() + ":" + until + ":" + view.revision(),
                            new EndQuarantine(node.id(), until)));
        }
    }

    /**
     * Raises the cluster to the highest level that every manager knows; whether they still do is for the machine to
     * say.
     */
    private void raiseLevel(FabricView view) {
        int level = view.cluster().map(Cluster::level).orElse(Integer.MAX_VALUE);
        OptionalInt known = view.managers().stream()
                .map(Node::services)
                .filter(Objects::nonNull)
                .mapToInt(ManagerServices::maxFeatureLevel)
                .min();
        if (known.isPresent()
                && known.getAsInt() > level
                && raise.toCompletableFuture().isDone()) {
            int to = known.getAsInt();
            raise = submit("level:" + to + ":" + view.revision(), new RaiseLevel(to));
        }
    }

    /** Uses a signing key that is known, and retires one whose work is done. */
    private void turnKeys(FabricView view, SigningKeyType key) {
        SigningKeyGenerations keys = view.signingKeyGenerations(key);
        if (keys.isStable() || !turn.toCompletableFuture().isDone()) {
            return;
        }
        String step = "signing-key:" + key.text() + ":" + keys.oldest() + ":" + view.revision();
        if (keys.used() < keys.newest()) {
            if (!clock.instant().isBefore(keys.since().plus(KEY_KNOWN))) {
                turn = submit(step, new UseSigningKey(key, keys.newest()));
            }
        } else if (isSpent(view, key, keys)) {
            turn = submit(step, new RetireSigningKey(key, keys.oldest()));
        }
    }

    /** Whether nothing that still counts depends on the old key. */
    private boolean isSpent(FabricView view, SigningKeyType key, SigningKeyGenerations keys) {
        return switch (key) {
            case CONFIG -> isOver(keys, CONFIG_OVERLAP);
            case TOKEN -> noTokenAdmits(view, keys.since());
            case AUTHORITY -> isOver(keys, AUTHORITY_OVERLAP) && noTokenAdmits(view, keys.since());
        };
    }

    private boolean isOver(SigningKeyGenerations keys, Duration overlap) {
        return !clock.instant().isBefore(keys.since().plus(overlap));
    }

    /**
     * Whether no token made up to then can still admit a node: those have the old key's signature, and the old
     * authority's pin.
     */
    private boolean noTokenAdmits(FabricView view, Instant madeUpTo) {
        Instant now = clock.instant();
        return view.tokens().stream()
                .filter(token -> !token.created().isAfter(madeUpTo))
                .map(token -> token.stateAt(now))
                .noneMatch(state -> state == Token.State.VALID || state == Token.State.NOT_YET_VALID);
    }

    /** Makes one change of the quorum at a time, as Raft wants it. */
    private void changeQuorum(FabricView view, LogStatus status) {
        if (!change.toCompletableFuture().isDone()) {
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
        // Removals come first: a manager that never catches up must not keep a dead one in the quorum.
        if (leaving.isPresent()) {
            change = logged("remove", leaving.get(), log.removeVoter(leaving.get(), CHANGE_TIMEOUT));
        } else if (joining.isPresent()) {
            change = logged("add", joining.get(), log.addVoter(joining.get(), CHANGE_TIMEOUT));
        }
    }

    /**
     * Whether a voter must leave the quorum. A quarantined manager gets its vote back when it is released, so it must
     * not cost the others their majority.
     */
    private static boolean mustLeave(FabricView view, LogStatus status, NodeId id) {
        Optional<Node> node = view.node(id);
        if (node.isEmpty()) {
            return !view.nodes().isEmpty();
        }
        long there = status.voters().stream()
                .filter(voter -> !voter.equals(id.text()) && status.connected().contains(voter))
                .count();
        return !node.get().isActive() && there >= (status.voters().size() - 1) / 2 + 1;
    }

    private static CompletionStage<?> logged(String what, String voter, CompletionStage<Void> change) {
        return change.whenComplete((done, failure) -> {
            if (failure == null) {
                LOGGER.log(Level.INFO, "quorum changed: {0} {1}", what, voter);
            } else {
                LOGGER.log(Level.DEBUG, "quorum not changed yet: {0} {1}: {2}", what, voter, failure.getMessage());
            }
        });
    }

    private void advance(FabricView view, Node node, KeyRotation rotation) {
        Instant now = presence.now();
        Watched before = watched.get(node.id());
        if (before == null || !before.rotation().equals(rotation)) {
            before = new Watched(rotation, now, null);
        }
        List<NodeId> unsettled = unsettled(view, node, rotation);
        boolean settled = unsettled.stream().allMatch(this::isLeftBehind);
        Instant since = before.settled() == null ? now : before.settled();
        watched.put(node.id(), new Watched(rotation, before.began(), settled ? since : null));
        boolean gone = presence.status(node.id()) == Presence.Status.OFFLINE;
        boolean late = !now.isBefore(before.began().plus(PHASE_LIMIT));
        boolean lingered = settled && !now.isBefore(since.plus(LINGER));
        if (late && !gone && rotation.phase() == KeyRotation.Phase.MOVE_OUT && leavesBehind(node, unsettled)) {
            watched.remove(node.id()); // the phase goes on without them
            return;
        }
        switch (rotation.phase()) {
            case MOVE_OUT -> {
                if (lingered || late) {
                    submit(node, rotation, gone || late, unsettled);
                }
            }
            case MOVE_BACK -> {
                // A node that has not moved back by now talks to a plane that goes: that pair pays for all the others.
                if (lingered || late) {
                    submit(node, rotation, false, unsettled);
                }
            }
            case WAITING -> {
                if (gone) {
                    submit(node, rotation, true, List.of());
                }
            }
            case REKEY_SPARE, READY, REKEY_MAIN -> {
                if (gone || late) {
                    submit(node, rotation, true, List.of());
                }
            }
        }
    }

    /** Stops waiting for late nodes: one that never says it is ready would else have every rotation given up. */
    private boolean leavesBehind(Node rotating, List<NodeId> unsettled) {
        List<NodeId> late = unsettled.stream().filter(id -> !isLeftBehind(id)).toList();
        if (late.isEmpty() || late.contains(rotating.id())) {
            return false;
        }
        LOGGER.log(
                Level.WARNING,
                "{0} did not follow a rotation of keys in {1} s: nobody waits for them before they do",
                late,
                PHASE_LIMIT.toSeconds());
        return laggards.addAll(late);
    }

    /**
     * Returns the nodes that are told of the rotating node and have not said that their pairs are where the phase wants
     * them.
     */
    private List<NodeId> unsettled(FabricView view, Node rotating, KeyRotation rotation) {
        // A node that has not heard of this epoch yet is where the dead epoch wanted it.
        StateVersion wanted = new StateVersion(view.stateVersion().epoch(), rotation.since());
        return view.nodes().stream()
                .filter(Node::isActive)
                .filter(node -> !node.isDevice() && NetmapViews.concerns(view, rotating, node))
                .map(Node::id)
                .filter(id -> !isSettled(id, wanted))
                .toList();
    }

    private boolean isSettled(NodeId id, StateVersion wanted) {
        boolean settled = presence.last(id)
                .filter(sighting -> sighting.heartbeat().isSettledAt(wanted, this::isLeftBehind))
                .isPresent();
        if (settled) {
            laggards.remove(id);
        }
        return settled;
    }

    private boolean isLeftBehind(NodeId id) {
        return laggards.contains(id) || presence.silence(id).compareTo(LEFT_BEHIND_AFTER) >= 0;
    }

    private void submit(Node node, KeyRotation rotation, boolean abort, List<NodeId> unsettled) {
        var unused = submit(
                        "rotation:" + node.id() + ":" + rotation.phase() + ":" + rotation.since()
                                + (abort ? ":abort" : ""),
                        new AdvanceRotation(node.id(), rotation.phase(), abort))
                .thenAccept(outcome -> {
                    if (outcome instanceof Outcome.Accepted && !unsettled.isEmpty()) {
                        LOGGER.log(
                                Level.INFO,
                                "the rotation of {0} left {1} without waiting for {2}",
                                node.id(),
                                rotation.phase(),
                                unsettled);
                    }
                });
    }

    private CompletionStage<Outcome> submit(String request, Command command) {
        return fabric.submit(Actor.system("conductor"), new RequestId(request), command)
                .whenComplete((outcome, failure) -> {
                    if (failure != null) {
                        LOGGER.log(Level.DEBUG, "not decided yet: {0}: {1}", request, failure.getMessage());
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
