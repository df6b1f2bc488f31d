package io.wgfabric.agent.paths;

import io.wgfabric.agent.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.peering.PeerPath;
import io.wgfabric.core.peering.Reachability;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Selects a direct or relayed path to each peer. Both ends decide independently from the same netmap and their
 * WireGuard state, and reach the same result without negotiation. Not thread-safe; the caller supplies the time.
 *
 * <p>If either end is reachable, the path starts direct and uses a relay only while there is no session. If both ends
 * are behind NATs, it starts relayed and both ends attempt hole punching. One starts slightly later than the other, so
 * that each opens its own NAT and their handshakes do not collide. Both switch to the direct path once a session
 * exists, and fall back to the relay when it goes silent.
 */
public final class PathSelector {
    /** The maximum wait for a WireGuard session on a direct path. Traffic then falls back to a relay. */
    static final Duration DIRECT_TIMEOUT = Duration.ofSeconds(15);

    /** How long each endpoint of a peer is tried. Exceeds WireGuard's REKEY_TIMEOUT, to allow one retry. */
    static final Duration CANDIDATE_TIMEOUT = Duration.ofSeconds(8);

    /** How long the responding node delays its handshake in NAT hole punching. The initiator goes first. */
    static final Duration HEAD_START = Duration.ofMillis(300);

    /** How long both peers keep using the relay after a direct handshake. {@link #SWITCH_GRACE} is added. */
    static final Duration SWITCH_DELAY = Duration.ofMillis(250);

    /** The delay before switching from a relay to a direct path. It gives the other peer time to get ready. */
    static final Duration SWITCH_GRACE = Duration.ofMillis(150);

    /**
     * The time allowed for sending a last message to a peer before its WireGuard entry is removed. The message says
     * that this node is abandoning the direct path.
     */
    private static final Duration SIGNAL_FLUSH_DELAY = Duration.ofMillis(50);

    /** The maximum interval between path evaluations. */
    static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);

    private final Map<NodeId, PeerPathState> states = new HashMap<>();
    private Map<NodeId, PeerPath> selected = new LinkedHashMap<>();
    private Set<NodeId> unstable = new HashSet<>();

    /** The peers for which a direct WireGuard session is wanted but not established. */
    private final Set<NodeId> unconnected = new HashSet<>();

    private List<NodeId> liveRelays = List.of();

    private Set<NodeId> monitored = new TreeSet<>();
    private Set<NodeId> suspected = new TreeSet<>();
    private Set<NodeId> abandoned = new TreeSet<>();
    private Duration nextDelay = IDLE_INTERVAL;
    private @Nullable NodeId hub;
    private @Nullable Instant switchAt;

    /**
     * Selects the path to every other node. In a hub topology, a spoke reaches hubs directly and all other nodes
     * through one hub, or not at all if there is no hub.
     *
     * @param pings the ping results for the nodes in {@link #monitored}
     * @param wallClock the current time on the clock used for the handshake times in {@code actual}
     */
    public Map<NodeId, PeerPath> select(
            Netmap netmap,
            Member self,
            ObservedWireGuardState actual,
            Function<NodeId, PingResult> pings,
            Instant wallClock) {
        states.keySet().retainAll(netmap.agents().stream().map(Member::id).collect(Collectors.toSet()));
        selected = new LinkedHashMap<>();
        unconnected.clear();
        select(netmap, netmap, self, actual, pings, wallClock);
        return selected();
    }

    /**
     * Chooses a direct or relayed path to each node in {@code subset}. Other paths stay unchanged.
     *
     * @param subset must include all hubs and all {@link #unstable} nodes
     * @param actual must include the peer entries of those nodes
     * @return whether other peer entries are affected, because a peer moved to or from a relay or the path to a relay
     *     changed
     */
    public boolean select(
            Netmap netmap,
            Netmap subset,
            Member self,
            ObservedWireGuardState actual,
            Function<NodeId, PingResult> pings,
            Instant wallClock) {
        PeerPathEvaluation evaluation = new PeerPathEvaluation(states, netmap, subset, self, actual, pings, wallClock);
        nextDelay = evaluation.nextDelay;
        unstable = new HashSet<>();
        boolean affectsOthers = !evaluation.liveRelays.equals(liveRelays);
        for (Member peer : subset.agents()) {
            if (!peer.id().equals(self.id())) {
                evaluation.nextDelay = IDLE_INTERVAL;
                PeerPath path = evaluation.selectPath(peer);
                PeerPath previous = path == null ? selected.remove(peer.id()) : selected.put(peer.id(), path);
                affectsOthers |= !peer.isPlainPeer()
                        ? !Objects.equals(previous, path)
                        : !Objects.equals(via(previous), via(path));
                if (evaluation.nextDelay.compareTo(IDLE_INTERVAL) < 0 || evaluation.hasLostDirectPath(peer.id())) {
                    unstable.add(peer.id());
                }
                if (evaluation.isConnected(peer, path)) {
                    unconnected.remove(peer.id());
                } else {
                    unconnected.add(peer.id());
                }
                nextDelay = PeerPathEvaluation.min(nextDelay, evaluation.nextDelay);
            }
        }
        states.putAll(evaluation.states);
        monitored = evaluation.monitored;
        suspected = evaluation.suspected;
        abandoned = evaluation.abandoned;
        hub = evaluation.hub;
        if (hub != null) {
            unstable.add(hub);
        }
        liveRelays = evaluation.liveRelays;
        switchAt = evaluation.switchAt;
        return affectsOthers;
    }

    /**
     * Selects direct paths to newly joined nodes. This shortcut does not read WireGuard state. It is possible only if
     * each new node can reach this node and initiates the handshake.
     *
     * @return whether the paths were selected; if false, nothing has changed
     */
    public boolean addNewPeers(Netmap netmap, List<Member> newPeers, Member self, Instant now) {
        boolean eligible = unstable.isEmpty()
                && (self.isHub() || !netmap.isHubAndSpoke())
                && newPeers.stream()
                        .allMatch(peer -> !states.containsKey(peer.id())
                                && Reachability.isDirectlyReachable(self, peer)
                                && !Reachability.initiates(self, peer));
        if (!eligible) {
            return false;
        }
        for (Member peer : newPeers) {
            PeerPathState state = new PeerPathState(now);
            state.direct = true;
            state.attemptStart = now;
            states.put(peer.id(), state);
            selected.put(peer.id(), PeerPathEvaluation.direct(null, false));
            unconnected.add(peer.id());
        }
        return true;
    }

    private static @Nullable NodeId via(@Nullable PeerPath path) {
        return path instanceof PeerPath.Relayed relayed ? relayed.via() : null;
    }

    public Map<NodeId, PeerPath> selected() {
        return Collections.unmodifiableMap(selected);
    }

    /** Returns the peers whose network path may change soon. Always includes the hub in use. */
    public Set<NodeId> unstable() {
        return unstable;
    }

    /** Returns the peers that have no direct WireGuard session. Their paths must be reevaluated periodically. */
    public Set<NodeId> unconnected() {
        return unconnected;
    }

    /** Returns how long to wait before pinging an idle peer. The time grows with the size of the mesh. */
    public static Duration idleProbeInterval(int nodeCount) {
        return PathFailureDetector.idleProbeInterval(nodeCount);
    }

    public void remove(NodeId node) {
        states.remove(node);
        selected.remove(node);
        unconnected.remove(node);
    }

    /** Returns the hub that relays this node's traffic. Null unless this node is a spoke with a hub. */
    public @Nullable NodeId hub() {
        return hub;
    }

    /**
     * Returns the nodes to ping periodically. These are the relays in use and the peers behind a NAT, whose paths may
     * fail.
     */
    public Set<NodeId> monitored() {
        return monitored;
    }

    /** Returns the nodes that are suspected of being unreachable. They must be pinged immediately. */
    public Set<NodeId> suspected() {
        return suspected;
    }

    /** Returns the peers whose direct path this node has just abandoned. They must be notified. */
    public Set<NodeId> abandoned() {
        return abandoned;
    }

    /**
     * Records that a peer has stopped using the direct path to this node. This node follows at the next path selection.
     */
    public void onPeerLeft(NodeId peer) {
        PeerPathState state = states.get(peer);
        if (state != null && state.direct) {
            state.abandonedByPeer = true;
            unstable.add(peer);
        }
    }

    /** Returns the maximum delay before the paths must be evaluated again. */
    public Duration nextDelay() {
        return nextDelay;
    }

    /**
     * Returns the time left until this node should switch between a relay and a direct connection. Both peers must
     * switch together: WireGuard accepts a node's packets on only one path, so packets are lost in between.
     */
    public Duration untilSwitch(Instant now) {
        Duration remaining = switchAt == null ? Duration.ZERO : Duration.between(now, switchAt);
        if (remaining.compareTo(Duration.ZERO) > 0 && remaining.compareTo(SWITCH_GRACE) <= 0) {
            return remaining;
        }
        return abandoned.isEmpty() ? Duration.ZERO : SIGNAL_FLUSH_DELAY;
    }
}
