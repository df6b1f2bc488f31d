package io.wgfabric.agent.paths;

import static io.wgfabric.agent.paths.PathSelector.CANDIDATE_TIMEOUT;
import static io.wgfabric.agent.paths.PathSelector.DIRECT_TIMEOUT;
import static io.wgfabric.agent.paths.PathSelector.HEAD_START;
import static io.wgfabric.agent.paths.PathSelector.IDLE_INTERVAL;
import static io.wgfabric.agent.paths.PathSelector.SWITCH_DELAY;
import static io.wgfabric.agent.paths.PathSelector.SWITCH_GRACE;
import static io.wgfabric.core.peering.Reachability.KEEPALIVE_SECONDS;
import static io.wgfabric.core.peering.Reachability.initiates;
import static io.wgfabric.core.peering.Reachability.isDirectlyReachable;

import io.wgfabric.agent.wireguard.ObservedPeerState;
import io.wgfabric.agent.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.peering.EndpointCandidate;
import io.wgfabric.core.peering.PeerPath;
import io.wgfabric.core.peering.RelaySelector;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses between a direct and a relayed connection for each peer. {@link PathSelector} creates one instance per run.
 * The non-private fields hold the results. Not thread-safe.
 */
final class PeerPathEvaluation {
    /** How long to wait for a direct WireGuard session before using a relay. A larger mesh adds time per node. */
    private static final Duration BASE_DIRECT_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration DIRECT_TIMEOUT_PER_NODE = Duration.ofMillis(100);

    /**
     * The default interval between NAT hole punching attempts. It applies if both NATs use endpoint-independent
     * mapping.
     */
    private static final Duration RETRY_INTERVAL = Duration.ofMinutes(1);

    private static final Duration SLOW_RETRY_INTERVAL = Duration.ofMinutes(5);

    /** The retry interval for a direct path that has just failed. Such a path is likely to recover. */
    private static final Duration FAST_RETRY_INTERVAL = Duration.ofSeconds(15);

    private static final Duration FAST_RETRY_PERIOD = Duration.ofMinutes(3);

    /** The maximum number of relays that this node monitors for failure. */
    private static final int MAX_MONITORED_RELAYS = 4;

    private static final Duration MONITOR_INTERVAL = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL_PER_NODE = Duration.ofMillis(15);
    private static final Duration SUSPECT_POLL_INTERVAL = Duration.ofMillis(150);
    private static final Duration CONNECT_POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration FAST_POLL_INTERVAL = Duration.ofMillis(60);

    /** The state of the WireGuard session with a peer. It combines both local WireGuard interfaces. */
    private record SessionState(@Nullable Instant handshake, boolean live, long received, long sent) {}

    private final Map<NodeId, PeerPathState> previousStates;
    private final Member self;
    private final ObservedWireGuardState actual;
    private final Function<NodeId, PingResult> pings;
    private final Instant now;
    private final RelaySelector relays;
    private final boolean isSpoke;
    final @Nullable NodeId hub;
    private final Netmap netmap;
    private final Map<NodeId, SessionState> sessions = new HashMap<>();
    final Map<NodeId, PeerPathState> states = new HashMap<>();
    final Set<NodeId> monitored = new TreeSet<>();
    final Set<NodeId> suspected = new TreeSet<>();
    final Set<NodeId> abandoned = new TreeSet<>();
    final List<NodeId> liveRelays;
    private final int nodeCount;
    Duration nextDelay = IDLE_INTERVAL;

    @Nullable Instant switchAt;

    PeerPathEvaluation(
            Map<NodeId, PeerPathState> previousStates,
            Netmap netmap,
            Netmap subset,
            Member self,
            ObservedWireGuardState actual,
            Function<NodeId, PingResult> pings,
            Instant now) {
        this.previousStates = previousStates;
        this.self = self;
        this.actual = actual;
        this.pings = pings;
        this.now = now;
        relays = new RelaySelector(subset);
        this.netmap = netmap;
        nodeCount = netmap.agents().size();
        isSpoke = netmap.isHubAndSpoke() && !self.isHub();
        observe(subset);
        liveRelays =
                relays.first(Integer.MAX_VALUE).stream().filter(this::isAlive).toList();
        hub = isSpoke ? relays.hubFor(self.id(), this::isAlive).orElse(null) : null;
        if (hub != null) {
            monitored.add(hub);
            nextDelay = MONITOR_INTERVAL;
        }
    }

    private void observe(Netmap netmap) {
        for (Member peer : netmap.agents()) {
            SessionState session = session(peer);
            PeerPathState state = previousStates.get(peer.id());
            if (state == null) {
                state = new PeerPathState(now);
                state.direct = isDirectNow(peer, session, netmap);
            }
            state.liveness.update(
                    session.received(), session.sent(), pings.apply(peer.id()).lost(), now);
            sessions.put(peer.id(), session);
            states.put(peer.id(), state);
        }
    }

    private SessionState session(Member peer) {
        Instant latest = null;
        boolean live = false;
        long received = 0;
        long sent = 0;
        for (InterfaceSlot slot : InterfaceSlot.values()) {
            ObservedPeerState entry = actual.slot(
                            slot == InterfaceSlot.MAIN ? ObservedWireGuardState.MAIN : ObservedWireGuardState.SPARE)
                    .peers()
                    .get(peer.keys().key(slot));
            if (entry != null) {
                Instant handshake = entry.lastHandshake();
                latest = handshake != null && (latest == null || latest.isBefore(handshake)) ? handshake : latest;
                live |= entry.isLive(now);
                received += entry.receivedBytes();
                sent += entry.sentBytes();
            }
        }
        return new SessionState(latest, live, received, sent);
    }

    /** Returns whether WireGuard already has a direct path to the peer. A restarted agent keeps such a path. */
    private boolean isDirectNow(Member peer, SessionState session, Netmap netmap) {
        boolean relayed = netmap.agents().stream()
                .filter(member -> !member.id().equals(peer.id()) && member.isHub())
                .anyMatch(relay -> routesVia(relay, peer));
        return isDirectlyReachable(self, peer) ? !relayed : session.live() && routesVia(peer, peer);
    }

    /** Returns whether WireGuard's allowed IPs currently route a peer's packets to the given next hop. */
    private boolean routesVia(Member nextHop, Member peer) {
        ObservedPeerState entry = actual.main().peers().get(nextHop.keys().main());
        return entry != null
                && peer.addresses().stream()
                        .anyMatch(address -> entry.allowedIps().stream()
                                .anyMatch(prefix -> prefix.length() > 0 && prefix.contains(address)));
    }

    @Nullable PeerPath selectPath(Member peer) {
        PeerPathState state = states.getOrDefault(peer.id(), new PeerPathState(now));
        if (isSpoke && !peer.isHub()) {
            state.attemptStart = Instant.MIN;
            return hub == null ? null : new PeerPath.Relayed(hub, null);
        }
        SessionState session = sessions.getOrDefault(peer.id(), new SessionState(null, false, 0, 0));
        boolean reachable = isDirectlyReachable(self, peer);
        if (reachable != state.reachable) {
            // Losing the previous path implies nothing about the new one.
            state.reachable = reachable;
            state.lostAt = null;
        }
        if (reachable) {
            return selectReachablePath(peer, state, session);
        }
        Optional<NodeId> via = relays.relayFor(self.id(), peer.id(), this::isAlive);
        if (via.isEmpty()) {
            List<EndpointCandidate> candidates = EndpointCandidate.of(netmap, self, peer);
            return direct(candidates.isEmpty() ? null : candidates.get(0), initiates(self, peer));
        }
        PeerPath path = selectNatPath(peer, state, session, via.get());
        monitored.add(path instanceof PeerPath.Relayed relayed ? relayed.via() : peer.id());
        // Monitor other relays too, so that a manager quickly notices a new NAT mapping and a dead relay is not
        // selected.
        monitored.addAll(relays.first(MAX_MONITORED_RELAYS));
        nextDelay = min(nextDelay, MONITOR_INTERVAL);
        return path;
    }

    /**
     * Chooses how to connect to a peer when no NAT hole punching is needed. The path is direct unless there is no
     * session. Two former spokes poll quickly at first, so that both leave their hub at the same time.
     */
    private PeerPath selectReachablePath(Member peer, PeerPathState state, SessionState session) {
        if (state.attemptStart.equals(Instant.MIN)) {
            state.attemptStart = now;
        }
        Optional<NodeId> via = relays.relayFor(self.id(), peer.id(), this::isAlive);
        if (state.lostAt != null && via.isPresent()) {
            return selectNatPath(peer, state, session, via.get());
        }
        state.lostAt = null;
        Instant handshake = session.handshake();
        if (session.live() && handshake != null) {
            Duration remaining = Duration.between(now, handshake.plus(SWITCH_DELAY));
            // Do not wait if the clock was set back.
            if (!state.direct
                    && (remaining.isNegative() || remaining.isZero() || remaining.compareTo(SWITCH_DELAY) > 0)) {
                switchToDirect(state, handshake);
            }
            state.lastConnected = now;
            nextDelay = state.direct ? nextDelay : min(nextDelay, min(remaining, FAST_POLL_INTERVAL));
        } else if (!isRotating(peer) && !now.isBefore(state.lastConnected.plus(directTimeout()))) {
            state.direct = false;
        }
        PeerPath.Direct direct = direct(candidate(peer, state), initiates(self, peer));
        if (via.isEmpty()) {
            return direct;
        }
        if (state.direct) {
            if (session.live() && !isRotating(peer)) {
                monitor(peer.id());
                if (state.abandonedByPeer || (isDead(peer.id()) && checkRelayResponsive(via.get()))) {
                    return fallBackToRelay(peer.id(), state, handshake, via.get());
                }
            }
            return direct;
        }
        if (now.isBefore(state.attemptStart.plus(DIRECT_TIMEOUT))) {
            nextDelay = min(nextDelay, FAST_POLL_INTERVAL);
        }
        return new PeerPath.Relayed(via.get(), direct);
    }

    private void switchToDirect(PeerPathState state, Instant handshake) {
        state.direct = true;
        state.lostAt = null;
        switchAt = handshake.plus(SWITCH_DELAY).plus(SWITCH_GRACE);
    }

    /** Returns the peer endpoint to try now. Starts with the best one, then cycles until one responds. */
    private @Nullable EndpointCandidate candidate(Member peer, PeerPathState state) {
        List<EndpointCandidate> candidates = EndpointCandidate.of(netmap, self, peer);
        if (candidates.isEmpty()) {
            return null;
        }
        Duration overdue = Duration.between(state.lastConnected.plus(DIRECT_TIMEOUT), now);
        long waited = Math.max(0, overdue.toMillis());
        return candidates.get((int) (waited / CANDIDATE_TIMEOUT.toMillis() % candidates.size()));
    }

    static PeerPath.Direct direct(@Nullable EndpointCandidate candidate, boolean initiator) {
        return new PeerPath.Direct(initiator ? candidate : null, initiator, initiator ? KEEPALIVE_SECONDS : 0);
    }

    /**
     * Selects the path to a peer that is behind a different NAT. The path is relayed during a key rotation, because the
     * relay is reachable on both interfaces while the NAT mapping of the spare port is unknown.
     */
    private PeerPath selectNatPath(Member peer, PeerPathState state, SessionState session, NodeId via) {
        List<NodeEndpoints> endpoints = List.of(self.endpoints(), peer.endpoints());
        if (isRotating(peer) || !endpoints.equals(state.endpoints)) {
            state.endpoints = endpoints;
            state.attemptStart = now;
        }
        if (isRotating(peer)) {
            state.direct = false;
            return new PeerPath.Relayed(via, null);
        }
        List<EndpointCandidate> candidates = EndpointCandidate.of(netmap, self, peer);
        Instant handshake = session.handshake();
        boolean live = session.live() && handshake != null && handshake.isAfter(state.deadHandshake);
        if (state.direct) {
            if (live && !state.abandonedByPeer && !isDead(peer.id())) {
                monitor(peer.id());
                return new PeerPath.Direct(candidates.isEmpty() ? null : candidates.get(0), true, KEEPALIVE_SECONDS);
            }
            return fallBackToRelay(peer.id(), state, handshake, via);
        }
        if (live && handshake != null) {
            Duration remaining = Duration.between(now, handshake.plus(SWITCH_DELAY));
            if (remaining.isNegative() || remaining.isZero()) {
                switchToDirect(state, handshake);
                state.liveness.markAlive(now);
                return new PeerPath.Direct(candidates.isEmpty() ? null : candidates.get(0), true, KEEPALIVE_SECONDS);
            }
            nextDelay = min(nextDelay, min(remaining, FAST_POLL_INTERVAL));
        }
        return new PeerPath.Relayed(via, attempt(peer, state, candidates, live));
    }

    /**
     * Switches a peer's traffic to a relay. The direct path is retried immediately, then at short intervals. The peer
     * entry is removed, because its session would keep WireGuard from starting a new handshake.
     */
    private PeerPath fallBackToRelay(NodeId peer, PeerPathState state, @Nullable Instant handshake, NodeId via) {
        if (!state.abandonedByPeer) {
            abandoned.add(peer);
        }
        state.lostAt = now;
        state.attemptStart = now;
        state.abandonedByPeer = false;
        state.direct = false;
        state.deadHandshake = handshake == null ? state.deadHandshake : handshake;
        // A longer delay would use up the head start, and both ends would initiate at once and collide.
        nextDelay = min(nextDelay, FAST_POLL_INTERVAL);
        return new PeerPath.Relayed(via, null);
    }

    /**
     * Returns the direct path to try now for a peer. Null if there is none. Both ends try at the same time: after a
     * candidate changes, and in retry windows derived from the wall clock.
     */
    private PeerPath.@Nullable Direct attempt(
            Member peer, PeerPathState state, List<EndpointCandidate> candidates, boolean live) {
        if (candidates.isEmpty()) {
            return null;
        }
        Duration window = CANDIDATE_TIMEOUT.multipliedBy(candidates.size());
        Duration elapsed = Duration.between(state.attemptStart, now);
        if (elapsed.compareTo(window) >= 0) {
            elapsed = sinceRetryWindow(peer, state);
        }
        if (elapsed.compareTo(window) >= 0 && !live) {
            return null;
        }
        boolean initiate = initiates(self, peer) || elapsed.compareTo(HEAD_START) >= 0;
        nextDelay = min(
                nextDelay, elapsed.compareTo(Duration.ofSeconds(2)) < 0 ? FAST_POLL_INTERVAL : CONNECT_POLL_INTERVAL);
        int index = (int) Math.min(candidates.size() - 1, elapsed.toMillis() / CANDIDATE_TIMEOUT.toMillis());
        return initiate
                ? new PeerPath.Direct(candidates.get(index), true, KEEPALIVE_SECONDS)
                : new PeerPath.Direct(null, false, 0);
    }

    /** Returns the time since the last scheduled NAT hole punching attempt. Both nodes share the schedule. */
    private Duration sinceRetryWindow(Member peer, PeerPathState state) {
        boolean independent = hasEndpointIndependentMapping(self) && hasEndpointIndependentMapping(peer);
        boolean recentlyLost = state.lostAt != null && now.isBefore(state.lostAt.plus(FAST_RETRY_PERIOD));
        long period =
                (recentlyLost ? FAST_RETRY_INTERVAL : independent ? RETRY_INTERVAL : SLOW_RETRY_INTERVAL).toMillis();
        long offset =
                Math.floorMod(self.id().text().hashCode() ^ peer.id().text().hashCode(), period);
        return Duration.ofMillis(Math.floorMod(now.toEpochMilli() - offset, period));
    }

    private static boolean hasEndpointIndependentMapping(Member member) {
        NodeEndpoints.ReflexiveCandidate reflexive = member.endpoints().reflexive();
        return reflexive == null || reflexive.independent();
    }

    boolean isConnected(Member peer, @Nullable PeerPath path) {
        SessionState session = sessions.get(peer.id());
        return (isSpoke && !peer.isHub()) || (path instanceof PeerPath.Direct && session != null && session.live());
    }

    /** Returns whether the direct path to a peer has failed and is being retried periodically. */
    boolean hasLostDirectPath(NodeId peer) {
        PeerPathState state = states.get(peer);
        return state != null && state.lostAt != null;
    }

    private boolean isRotating(Member peer) {
        return self.usesSpare() || peer.usesSpare();
    }

    private boolean isAlive(NodeId relay) {
        SessionState session = sessions.get(relay);
        return session != null && session.live() && !isDead(relay);
    }

    private boolean isDead(NodeId peer) {
        PeerPathState state = states.get(peer);
        return state != null && state.liveness.isDead(now);
    }

    /** Returns whether traffic arrived from a relay recently. If not, this host itself may be offline. */
    private boolean checkRelayResponsive(NodeId relay) {
        PeerPathState state = states.get(relay);
        boolean responsive = state != null && !state.liveness.isSilentFor(CANDIDATE_TIMEOUT, now);
        if (!responsive) {
            suspected.add(relay);
        }
        return responsive;
    }

    /**
     * Schedules the next liveness check of a peer. A peer with traffic is checked more often, and is pinged as soon as
     * that traffic stops.
     */
    private void monitor(NodeId peer) {
        PeerPathState state = states.get(peer);
        if (state == null) {
            return;
        }
        boolean closely = state.liveness.isActive(now) || state.liveness.hasLostPing();
        if (closely) {
            Duration scaled = POLL_INTERVAL_PER_NODE.multipliedBy(nodeCount);
            nextDelay = min(nextDelay, max(PathFailureDetector.ACTIVE_POLL_INTERVAL, scaled));
        }
        if (state.liveness.needsProbe(nodeCount, now)) {
            suspected.add(peer);
            nextDelay = min(nextDelay, closely ? SUSPECT_POLL_INTERVAL : PathFailureDetector.ACTIVE_POLL_INTERVAL);
        }
    }

    private Duration directTimeout() {
        return min(DIRECT_TIMEOUT, BASE_DIRECT_TIMEOUT.plus(DIRECT_TIMEOUT_PER_NODE.multipliedBy(nodeCount)));
    }

    static Duration max(Duration a, Duration b) {
        return a.compareTo(b) > 0 ? a : b;
    }

    static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }
}
