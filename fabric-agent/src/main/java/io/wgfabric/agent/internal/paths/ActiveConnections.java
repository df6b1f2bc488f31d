package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The connections that were not idle when their paths were last selected. Confined to the reconcile thread. */
final class ActiveConnections {
    /** How long after a switch to a relay the peer's last direct packets can still make WireGuard roam back. */
    private static final long SWITCH_MILLIS = 3_000;

    /** How long a path may answer checks without a WireGuard session. Allows for one repeated handshake. */
    private static final long HANDSHAKE_MILLIS = 6_000;

    /**
     * @param hasSession whether WireGuard has a session; checks prove only that the peer's agent is reachable
     * @param observed WireGuard's entry for the peer, or null
     * @param observedAt when that was read
     */
    private record Entry(
            ConnectionSnapshot connection,
            boolean hasSession,
            @Nullable ObservedPeerState observed,
            Instant observedAt) {
        boolean needsHandshake(Instant time) {
            return observed != null && observed.needsHandshake(time);
        }
    }

    private final Map<NodeId, Entry> entries = new TreeMap<>();

    /** Records the one of a peer's two connections that carries its traffic. */
    void update(PathInput input, Member peer, ConnectionSnapshot main, @Nullable ConnectionSnapshot spare) {
        ConnectionSnapshot inUse =
                spare != null && !spare.isIdle() && (main.isIdle() || input.isRoutedToSpare(peer)) ? spare : main;
        if (inUse.isIdle()) {
            entries.remove(peer.id());
        } else {
            boolean hasSession = input.isLive(peer, InterfaceSlot.MAIN) || input.isLive(peer, InterfaceSlot.SPARE);
            ObservedPeerState entry = input.entry(peer, inUse.equals(main) ? InterfaceSlot.MAIN : InterfaceSlot.SPARE);
            entries.put(peer.id(), new Entry(inUse, hasSession, entry, input.now()));
        }
    }

    void retain(Predicate<NodeId> keep) {
        entries.keySet().removeIf(keep.negate());
    }

    Set<NodeId> peers() {
        return new HashSet<>(entries.keySet());
    }

    /** Returns the peers whose last known session should have been renewed by now. */
    List<NodeId> dueForHandshake(Instant now) {
        return entries.entrySet().stream()
                .filter(entry -> entry.getValue().needsHandshake(now))
                .map(Map.Entry::getKey)
                .toList();
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns the state of the connection to a peer, or empty if it is idle. */
    Optional<PathState> state(NodeId peer) {
        return Optional.ofNullable(entries.get(peer))
                .map(entry -> entry.connection().state());
    }

    /** Returns the peers whose path is in doubt, so that WireGuard's counters must be read more often. */
    Set<NodeId> unsettled() {
        Set<NodeId> unsettled = new HashSet<>();
        entries.forEach((peer, entry) -> {
            PathState state = entry.connection().state();
            boolean switched =
                    state.phase() == PathPhase.RELAYED && entry.connection().millisInPhase() < SWITCH_MILLIS;
            boolean inHandshake = state.phase() == PathPhase.DIRECT && entry.needsHandshake(entry.observedAt());
            if (switched || inHandshake || (state.isSuspect() && state.phase() != PathPhase.UNREACHABLE)) {
                unsettled.add(peer);
            }
        });
        return unsettled;
    }

    List<PathReport.Connection> report() {
        List<PathReport.Connection> report = new ArrayList<>();
        entries.forEach((peer, entry) -> {
            PathState state = entry.connection().state();
            boolean stalled = state.isConnected()
                    && !entry.hasSession()
                    && entry.connection().millisInPhase() >= HANDSHAKE_MILLIS;
            NetworkPath path = state.isConnected() && !stalled ? state.path() : null;
            report.add(new PathReport.Connection(
                    peer,
                    stalled ? PathPhase.UNREACHABLE : state.phase(),
                    path instanceof NetworkPath.Relayed relayed ? relayed.relay() : null,
                    path instanceof NetworkPath.Direct direct ? direct.endpoint() : null,
                    entry.connection().reducedMtu()));
        });
        return report;
    }
}
