package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.paths.PeerConnectionManager.Update;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.EndpointCandidates;
import io.wgfabric.protocol.internal.peering.FixedTunnel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which endpoints WireGuard has for each peer. They follow the peer's {@link PeerConnection}, except that a plain
 * WireGuard node has a {@link FixedTunnel}. Confined to the reconcile thread.
 */
final class PathSelector {
    private final PeerConnectionManager connections;
    private final ActiveConnections active;
    private final SessionHistory sessions;
    private final LazyPeers lazyPeers;
    private final Map<NodeId, PeerPath> selected = new HashMap<>();

    /** The peers whose connection could not be created. The next selection tries again. */
    private final Set<NodeId> failed = new HashSet<>();

    /** @param active receives the connection on which each selection is based */
    PathSelector(
            PeerConnectionManager connections, ActiveConnections active, SessionHistory sessions, LazyPeers lazyPeers) {
        this.connections = connections;
        this.active = active;
        this.sessions = sessions;
        this.lazyPeers = lazyPeers;
    }

    /** Selects the path to every node to which this one has a tunnel, and closes all other connections. */
    void selectAll(PathInput input) {
        sessions.retainMembersOf(input.netmap());
        lazyPeers.refresh(input, peer -> isInUse(input, peer));
        List<Member> peers = withTunnel(input, input.netmap().members());
        retain(ids(peers.stream())::contains);
        var unused = select(input, peers);
        connections.retain(InterfaceSlot.SPARE, this::hasSpareEntry);
    }

    /**
     * Selects the paths to some nodes, and leaves the others unchanged.
     *
     * @return whether the result affects more than the entries of leaf peers on the main interface
     */
    boolean select(PathInput input, List<Member> members) {
        if (lazyPeers.needsRefresh(input)) {
            return true;
        }
        List<Member> peers = withTunnel(input, members);

        Map<NodeId, PeerPath> onDemand = selectOnDemand(
                input,
                peers.stream().filter(peer -> !peer.endpoints().isFixed()).toList());
        boolean affectsOthers = false;
        for (Member peer : peers) {
            PeerPath path = peer.endpoints().isFixed()
                    ? fixedPath(input, peer)
                    : onDemand.getOrDefault(peer.id(), PeerPath.NONE);
            PeerPath previous = selected.put(peer.id(), path);
            boolean changesRoutes = path.mtu() != (previous == null ? 0 : previous.mtu());
            affectsOthers |= path.spare() != null
                    || changesRoutes
                    || (input.netmap().routesThrough(peer) && !path.equals(previous));
        }
        return affectsOthers;
    }

    private boolean isInUse(PathInput input, Member peer) {
        return active.state(peer.id()).isPresent()
                || input.isLive(peer, InterfaceSlot.MAIN)
                || input.isLive(peer, InterfaceSlot.SPARE)
                || sessions.hasUsable(peer.keys().main(), input.now());
    }

    private List<Member> withTunnel(PathInput input, List<Member> members) {
        return members.stream()
                .filter(member -> lazyPeers.needsEntry(member) && input.netmap().hasTunnel(input.self(), member))
                .toList();
    }

    private static Set<NodeId> ids(Stream<Member> members) {
        return members.map(Member::id).collect(Collectors.toSet());
    }

    private PeerPath fixedPath(PathInput input, Member peer) {
        FixedTunnel tunnel = FixedTunnel.of(input.netmap(), input.self(), peer);
        return new PeerPath(
                tunnel.endpoint(), null, false, Math.max(tunnel.keepaliveSeconds(), renewalKeepalive(input, peer)), 0);
    }

    private Map<NodeId, PeerPath> selectOnDemand(PathInput input, List<Member> members) {
        members.forEach(member -> failed.remove(member.id()));
        Map<NodeId, ConnectionSnapshot> mains = update(input, members, InterfaceSlot.MAIN);
        List<Member> peers = members.stream()
                .filter(member -> mains.containsKey(member.id()))
                .toList();
        Set<NodeId> migrating =
                ids(peers.stream().filter(peer -> migrates(input, peer, Objects.requireNonNull(mains.get(peer.id())))));
        List<Member> onSpare = peers.stream()
                .filter(peer -> migrating.contains(peer.id()) || mayUseSpare(input, peer))
                .toList();
        Map<NodeId, ConnectionSnapshot> spares = update(input, onSpare, InterfaceSlot.SPARE);

        Map<NodeId, PeerPath> paths = new HashMap<>();
        for (Member peer : peers) {
            ConnectionSnapshot main = Objects.requireNonNull(mains.get(peer.id()));
            ConnectionSnapshot spare = spares.get(peer.id());
            active.update(input, peer, main, spare);
            paths.put(
                    peer.id(),
                    new PeerPath(
                            endpoint(input, peer, InterfaceSlot.MAIN, main),
                            spare == null ? null : endpoint(input, peer, InterfaceSlot.SPARE, spare),
                            spare != null && migrating.contains(peer.id()),
                            renewalKeepalive(input, peer),
                            reducedMtu(main, spare)));
        }
        return paths;
    }

    /** Both interfaces get the lower MTU, because the spare one carries traffic before it has probed its path. */
    private static int reducedMtu(ConnectionSnapshot main, @Nullable ConnectionSnapshot spare) {
        int other = spare == null ? 0 : spare.reducedMtu();
        return other == 0 || (main.reducedMtu() > 0 && main.reducedMtu() < other) ? main.reducedMtu() : other;
    }

    private Map<NodeId, ConnectionSnapshot> update(PathInput input, List<Member> peers, InterfaceSlot slot) {
        List<Update> updates = new ArrayList<>();
        for (Member peer : peers) {
            var config = new PeerConnection.Config(
                    input.keys().apply(slot),
                    peer.keys().key(slot),
                    EndpointCandidates.toCheck(input.netmap(), input.self(), peer, slot),
                    EndpointCandidates.unassisted(input.netmap(), input.self(), peer, slot)
                            .orElse(null));
            updates.add(new Update(peer.id(), config, input.entry(peer, slot), input.now()));
        }
        Map<NodeId, ConnectionSnapshot> snapshots = connections.update(slot, updates);
        peers.stream()
                .map(Member::id)
                .filter(peer -> !snapshots.containsKey(peer))
                .forEach(failed::add);
        return snapshots;
    }

    /** Returns why a peer has no connection, or an empty string if all have one. */
    String error() {
        return failed.isEmpty() ? "" : connections.lastError();
    }

    /** Renews a session that this node has lost: WireGuard starts a handshake when a keepalive is switched on. */
    private int renewalKeepalive(PathInput input, Member peer) {
        PublicKey own = input.keys().apply(InterfaceSlot.MAIN).publicKey();
        return sessions.isLost(own, peer.keys().main(), input.entry(peer, InterfaceSlot.MAIN), input.now())
                ? FixedTunnel.KEEPALIVE_SECONDS
                : 0;
    }

    /** An entry on the spare interface stays for the whole rotation, because the peer may already have moved to it. */
    private boolean mayUseSpare(PathInput input, Member peer) {
        return input.self().preparesSpare()
                || input.self().usesSpare()
                || (hasSpareEntry(peer.id()) && peer.usesSpare());
    }

    private boolean hasSpareEntry(NodeId peer) {
        PeerPath path = selected.get(peer);
        return path != null && path.spare() != null;
    }

    /** A pair moves to the spare interface only if it has traffic. Once there, it stays until it is moved back. */
    private static boolean migrates(PathInput input, Member peer, ConnectionSnapshot main) {
        Member self = input.self();
        boolean isOnSpare = input.isLive(peer, InterfaceSlot.SPARE) || input.isRoutedToSpare(peer);
        boolean hasTraffic = !main.isIdle() || input.directEndpoint(peer, InterfaceSlot.MAIN) != null;
        return ((self.usesSpare() || peer.usesSpare()) && isOnSpare)
                || ((self.isOnSpare() || peer.isOnSpare()) && hasTraffic);
    }

    /**
     * Returns the endpoint that WireGuard should have. A handshake always starts at the proxy, so that it is arbitrated.
     * WireGuard moves to the direct path by itself during that handshake, which must not be undone.
     */
    static Endpoint endpoint(PathInput input, Member peer, InterfaceSlot slot, ConnectionSnapshot connection) {
        Endpoint current = input.directEndpoint(peer, slot);
        if (current != null && !current.equals(connection.observed())) {
            // WireGuard has roamed. The connection has yet to see that, and requests another pass if it disagrees.
            return current;
        }
        ObservedPeerState entry = input.entry(peer, slot);
        if (entry == null || !(connection.state().path() instanceof NetworkPath.Direct direct)) {
            return connection.proxy();
        }
        boolean inHandshake =
                direct.endpoint().equals(entry.endpoint()) && connection.state().phase() == PathPhase.DIRECT;
        return entry.isLive(input.now()) || inHandshake ? direct.endpoint() : connection.proxy();
    }

    /** Forgets the nodes that do not match. */
    void retain(Predicate<NodeId> keep) {
        selected.keySet().removeIf(keep.negate());

        failed.removeIf(keep.negate());
        active.retain(keep);
        for (InterfaceSlot slot : InterfaceSlot.values()) {
            connections.retain(slot, keep);
        }
    }

    Map<NodeId, PeerPath> selected() {
        return Collections.unmodifiableMap(selected);
    }

    /** Returns the changes that let WireGuard reach as many peers as possible once the agent has stopped. */
    List<WireGuardChange> handOver(Netmap netmap) {
        Map<NodeId, Endpoint> endpoints = connections.unassistedEndpoints();
        List<WireGuardChange> changes = new ArrayList<>();
        for (Member peer : netmap.agents()) {
            Endpoint endpoint = endpoints.get(peer.id());
            PeerPath path = selected.get(peer.id());
            if (endpoint != null
                    && path != null
                    && path.main() != null
                    && path.main().address().isLoopback()) {
                changes.add(new WireGuardChange.SetEndpoint(
                        ObservedWireGuardState.MAIN, peer.keys().main(), endpoint));
            }
        }
        return changes;
    }
}
