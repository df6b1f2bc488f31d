package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.paths.PeerConnectionManager.Snapshot;
import io.wgfabric.agent.internal.paths.PeerConnectionManager.Update;
import io.wgfabric.agent.internal.relay.RelayAddress;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.EndpointCandidate;
import io.wgfabric.protocol.internal.peering.HubSelector;
import io.wgfabric.protocol.internal.peering.PeerPath;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides, for the reconcile loop, how WireGuard reaches each peer. A spoke reaches other spokes through its hub. A pair
 * in which one end cannot connect on demand gets a {@linkplain StaticPathSelector static path}. Every other pair follows
 * its {@link PeerConnection}.
 *
 * <p>Confined to the reconcile thread unless a method states otherwise.
 */
public final class PathSelector implements AutoCloseable {
    /** The interval between reads of WireGuard's counters while a path is in doubt. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** How long after a switch to a relay the peer's last direct packets can still make WireGuard roam back. */
    private static final long SWITCH_MILLIS = 3_000;

    /** How long a check from a peer outweighs the managers' list, which follows an upgrade with a delay. */
    private static final long CHECK_PROOF_MILLIS = 60_000;

    /** How long a path may answer checks without a WireGuard session. Allows for one repeated handshake. */
    private static final long HANDSHAKE_MILLIS = 6_000;

    /**
     * The inputs of a path selection.
     *
     * @param keys the private keys that the interfaces have after this pass
     * @param actual must include the entries of the peers whose paths are selected
     */
    public record Input(
            Netmap netmap,
            Member self,
            Function<InterfaceSlot, PrivateKey> keys,
            ObservedWireGuardState actual,
            Instant now) {
        /**
         * Returns WireGuard's entry for a peer, or null if there is none or this pass replaces the interface's key.
         * Entries under the old key may have endpoints that no longer work.
         */
        private @Nullable ObservedPeerState entry(Member peer, InterfaceSlot slot) {
            ObservedInterfaceState observed = slot == InterfaceSlot.MAIN ? actual.main() : actual.spare();
            ObservedPeerState entry = observed.peers().get(peer.keys().key(slot));
            return entry != null && Objects.equals(keys.apply(slot).publicKey(), observed.publicKey()) ? entry : null;
        }

        private boolean isLive(Member peer, InterfaceSlot slot) {
            ObservedPeerState entry = entry(peer, slot);
            return entry != null && entry.isLive(now);
        }

        private boolean isSpoke() {
            return netmap.isSpoke(self);
        }
    }

    private final @Nullable String localManager;
    private final StaticPathSelector staticPaths = new StaticPathSelector();
    private final HubMonitor hubMonitor;
    private final SessionHistory sessions;
    private final Map<NodeId, PeerPath> selected = new HashMap<>();

    /** The connection that carries each on-demand peer's traffic, if it is not idle. */
    private final Map<NodeId, Snapshot> active = new TreeMap<>();

    /** The peers with a WireGuard session. Checks prove only that a peer's agent is reachable. */
    private final Set<NodeId> withSession = new HashSet<>();

    /** The static peers without a direct session. */
    private final Set<NodeId> unconnected = new HashSet<>();

    private volatile @Nullable Set<NodeId> staticPeers;
    private @Nullable PeerConnectionManager connections;
    private @Nullable NodeId hub;
    private boolean isPingingHubs;

    /**
     * @param previous the report of the previous agent process
     * @param localManager the {@code HOST:PORT} at which a manager's agent reaches its own manager; null on a peer
     * @param answersPing pings a hub once; called on background threads, and may block
     * @param onHubChange called on any thread when a hub has failed or recovered
     */
    public PathSelector(
            PathReport previous, @Nullable String localManager, Predicate<Address> answersPing, Runnable onHubChange) {
        this.localManager = localManager;
        hubMonitor = new HubMonitor(answersPing, onHubChange);
        sessions = new SessionHistory(previous.sessions());
        staticPeers = previous.staticPeers() == null ? null : Set.copyOf(previous.staticPeers());
    }

    /** Starts or, given null, stops connecting on demand. Must be followed by a selection for all peers. */
    public void setConnections(@Nullable PeerConnectionManager newConnections) {
        if (connections != null && newConnections == null) {
            connections.configure(NodeEndpoints.NONE, List.of());
            EnumSet.allOf(InterfaceSlot.class)
                    .forEach(slot -> Objects.requireNonNull(connections).retain(slot, peer -> false));
            active.clear();
        }
        connections = newConnections;
    }

    /** Sets the peers that cannot connect on demand, or null for all. Returns whether they changed. Thread-safe. */
    public synchronized boolean setStaticPeers(@Nullable List<NodeId> peers) {
        Set<NodeId> previous = staticPeers;
        staticPeers = peers == null ? null : Set.copyOf(peers);
        return !Objects.equals(previous, staticPeers);
    }

    /** Adds to the peers that cannot connect on demand. Returns whether they changed. Thread-safe. */
    public synchronized boolean addStaticPeers(List<NodeId> peers) {
        Set<NodeId> previous = staticPeers;
        return previous != null
                && setStaticPeers(
                        Stream.concat(previous.stream(), peers.stream()).toList());
    }

    /** Selects the path to every other node. */
    public void selectAll(Input input) throws IOException {
        Set<NodeId> members = input.netmap().agents().stream().map(Member::id).collect(Collectors.toSet());
        retain(members::contains);
        if (connections != null) {
            connections.configure(input.self().endpoints(), relays(input));
        }
        var unused = select(input, input.netmap().agents());
        if (connections != null) {
            Set<NodeId> onSpare =
                    matching(path -> path instanceof PeerPath.OnDemand onDemand && onDemand.spare() != null);
            connections.retain(InterfaceSlot.SPARE, onSpare::contains);
        }
    }

    /**
     * Selects the paths to some nodes, and leaves the others unchanged.
     *
     * @return whether the result affects more than the WireGuard entries of plain peers
     */
    public boolean select(Input input, List<Member> members) throws IOException {
        HubSelector hubs = new HubSelector(input.netmap());
        NodeId previousHub = hub;
        hub = input.isSpoke()
                ? hubs.hubFor(input.self().id(), hubMonitor::isAlive).orElse(null)
                : null;
        List<Member> peers = members.stream()
                .filter(member -> !member.id().equals(input.self().id()))
                .toList();
        List<Member> tunnels =
                peers.stream().filter(peer -> !input.isSpoke() || peer.isHub()).toList();
        Map<NodeId, PeerPath> paths = selectOnDemand(input, tunnels);
        for (Member peer : tunnels) {
            if (!paths.containsKey(peer.id())) {
                paths.put(peer.id(), selectStatic(input, peer, hubs));
            }
        }
        boolean affectsOthers = !Objects.equals(previousHub, hub);
        for (Member peer : peers) {
            PeerPath path = paths.getOrDefault(peer.id(), hub == null ? null : new PeerPath.ViaHub(hub, null));
            PeerPath previous = path == null ? selected.remove(peer.id()) : selected.put(peer.id(), path);
            affectsOthers |= peer.isPlainPeer()
                    ? !Objects.equals(hubOf(previous), hubOf(path))
                    : !Objects.equals(previous, path);
            affectsOthers |=
                    path instanceof PeerPath.OnDemand onDemand ? onDemand.spare() != null : peer.rotation() != null;
        }
        monitorHubs(input.netmap());
        return affectsOthers;
    }

    private PeerPath selectStatic(Input input, Member peer, HubSelector hubs) {
        boolean isLive = input.isLive(peer, InterfaceSlot.MAIN) || input.isLive(peer, InterfaceSlot.SPARE);
        NodeId via = hubs.hubBetween(input.self().id(), peer.id(), hubMonitor::isAlive)
                .orElse(null);
        PeerPath path = staticPaths.select(
                input.netmap(), input.self(), peer, via, isLive, hasFallenBack(input, peer), input.now());
        if (!isLive || !(path instanceof PeerPath.Direct)) {
            unconnected.add(peer.id());
        }
        return path;
    }

    /**
     * Returns whether the pair uses a hub because its direct tunnel failed. A restarted agent finds the peer's addresses
     * in the allowed IPs of that hub.
     */
    private boolean hasFallenBack(Input input, Member peer) {
        PeerPath previous = selected.get(peer.id());
        if (previous != null) {
            return previous instanceof PeerPath.ViaHub viaHub && viaHub.attempt() != null;
        }
        List<Prefix> prefixes = peer.addresses().stream().map(Address::toPrefix).toList();
        return input.netmap().members().stream()
                .filter(member -> member.isHub() && !member.id().equals(peer.id()))
                .map(member -> input.actual().main().peers().get(member.keys().main()))
                .anyMatch(entry -> entry != null && !Collections.disjoint(entry.allowedIps(), prefixes));
    }

    /** Returns the paths of those peers that connect on demand. */
    private Map<NodeId, PeerPath> selectOnDemand(Input input, List<Member> peers) throws IOException {
        Map<NodeId, PeerPath> paths = new HashMap<>();
        peers.forEach(peer -> unconnected.remove(peer.id()));
        if (connections == null) {
            return paths;
        }
        Map<NodeId, Snapshot> main = update(connections, input, peers, InterfaceSlot.MAIN);
        List<Member> onDemand = new ArrayList<>();
        List<Member> onSpare = new ArrayList<>();
        for (Member peer : peers) {
            Snapshot connection = Objects.requireNonNull(main.get(peer.id()));
            active.remove(peer.id());
            if (!isListedAsStatic(peer) || connection.millisSinceCheck() < CHECK_PROOF_MILLIS) {
                onDemand.add(peer);
                if (needsSpare(input, peer, connection)) {
                    onSpare.add(peer);
                }
            }
        }
        Map<NodeId, Snapshot> spare = update(connections, input, onSpare, InterfaceSlot.SPARE);
        for (Member peer : onDemand) {
            if (selected.get(peer.id()) instanceof PeerPath.ViaHub) {
                // The peer keeps sending through the hub until it sees a check.
                connections.wake(peer.id());
            }
            paths.put(
                    peer.id(),
                    onDemandPath(input, peer, Objects.requireNonNull(main.get(peer.id())), spare.get(peer.id())));
        }
        return paths;
    }

    private PeerPath onDemandPath(Input input, Member peer, Snapshot main, @Nullable Snapshot spare) {
        boolean spareIsActive = spare != null && spare.state().phase() != PathPhase.IDLE;
        boolean mainIsActive = main.state().phase() != PathPhase.IDLE;
        if (spare != null && spareIsActive && (!mainIsActive || isRoutedToSpare(input, peer))) {
            active.put(peer.id(), spare);
        } else if (mainIsActive) {
            active.put(peer.id(), main);
        }
        if (input.isLive(peer, InterfaceSlot.MAIN) || input.isLive(peer, InterfaceSlot.SPARE)) {
            withSession.add(peer.id());
        } else {
            withSession.remove(peer.id());
        }
        PublicKey own = input.keys().apply(InterfaceSlot.MAIN).publicKey();
        return new PeerPath.OnDemand(
                endpoint(input, peer, InterfaceSlot.MAIN, main),
                spare == null ? null : endpoint(input, peer, InterfaceSlot.SPARE, spare),
                migrates(input, peer, main),
                sessions.isLost(own, peer.keys().main(), input.entry(peer, InterfaceSlot.MAIN), input.now()));
    }

    private boolean isListedAsStatic(Member peer) {
        Set<NodeId> listed = staticPeers;
        return listed == null || listed.contains(peer.id());
    }

    private Map<NodeId, Snapshot> update(
            PeerConnectionManager manager, Input input, List<Member> peers, InterfaceSlot slot) throws IOException {
        List<Update> updates = new ArrayList<>();
        for (Member peer : peers) {
            var config = new PeerConnection.Config(
                    input.keys().apply(slot),
                    peer.keys().key(slot),
                    EndpointCandidate.toCheck(input.netmap(), input.self(), peer, slot),
                    EndpointCandidate.unassisted(input.netmap(), input.self(), peer, slot)
                            .orElse(null));
            // A static peer's connection stays idle. It exists to notice when that peer starts to send checks.
            boolean observed = !isListedAsStatic(peer) || selected.get(peer.id()) instanceof PeerPath.OnDemand;
            updates.add(new Update(
                    peer.id(),
                    config,
                    observed ? input.entry(peer, slot) : null,
                    observed && input.isLive(peer, slot)));
        }
        return manager.update(slot, updates);
    }

    /** An entry on the spare interface stays for the whole rotation, because the peer may already have moved to it. */
    private boolean needsSpare(Input input, Member peer, Snapshot main) {
        boolean hasEntry = selected.get(peer.id()) instanceof PeerPath.OnDemand path && path.spare() != null;
        return input.self().preparesSpare()
                || input.self().usesSpare()
                || (hasEntry && peer.usesSpare())
                || migrates(input, peer, main);
    }

    /** A pair moves to the spare interface only if it has traffic. Once there, it stays until it is moved back. */
    private static boolean migrates(Input input, Member peer, Snapshot main) {
        Member self = input.self();
        boolean isOnSpare = input.isLive(peer, InterfaceSlot.SPARE) || isRoutedToSpare(input, peer);
        return ((self.usesSpare() || peer.usesSpare()) && isOnSpare)
                || ((self.isOnSpare() || peer.isOnSpare()) && main.state().phase() != PathPhase.IDLE);
    }

    private static boolean isRoutedToSpare(Input input, Member peer) {
        return peer.addresses().stream()
                .anyMatch(address -> input.actual().spare().routes().containsKey(address.toPrefix()));
    }

    /**
     * Returns the endpoint that WireGuard should have. A handshake always starts at the proxy, so that it is arbitrated.
     * WireGuard moves to the direct path by itself during that handshake, which must not be undone.
     */
    private static Endpoint endpoint(Input input, Member peer, InterfaceSlot slot, Snapshot connection) {
        ObservedPeerState entry = input.entry(peer, slot);
        if (entry == null || !(connection.state().path() instanceof NetworkPath.Direct direct)) {
            return connection.proxy();
        }
        if (entry.isLive(input.now())) {
            return direct.endpoint();
        }
        boolean roamed = Objects.equals(direct.endpoint(), entry.endpoint())
                && connection.state().phase() == PathPhase.DIRECT;
        return roamed ? direct.endpoint() : connection.proxy();
    }

    /** Pings the hubs in use unless their checks already prove that they work, and those that have failed. */
    private void monitorHubs(Netmap netmap) {
        Set<NodeId> inUse = new HashSet<>();
        selected.values().stream()
                .map(PathSelector::hubOf)
                .filter(Objects::nonNull)
                .forEach(inUse::add);
        if (hub != null) {
            inUse.add(hub);
        }
        List<Member> hubs =
                netmap.members().stream().filter(HubSelector::canForward).toList();
        // Traffic from another hub suggests that the other spokes have left this one.
        boolean anyActive = hubs.stream().anyMatch(member -> active.containsKey(member.id()));
        isPingingHubs = false;
        for (Member member : hubs) {
            Snapshot connection = active.get(member.id());
            boolean inDoubt = !(selected.get(member.id()) instanceof PeerPath.OnDemand)
                    || (connection == null ? anyActive : connection.state().isSuspect());
            if (!hubMonitor.isAlive(member.id()) || (inUse.contains(member.id()) && inDoubt)) {
                hubMonitor.verify(member);
                isPingingHubs = true;
            }
        }
    }

    private List<RelayAddress> relays(Input input) {
        List<RelayAddress> relays = new ArrayList<>();
        for (Member manager : input.netmap().members()) {
            if (localManager != null && manager.id().equals(input.self().id())) {
                relays.add(RelayAddress.local(manager.id(), localManager));
            } else if (manager.api() != null && staticPeers != null) {
                relays.add(RelayAddress.of(
                        manager.id(), manager.api(), manager.endpoints().addresses()));
            }
        }
        return relays;
    }

    private static @Nullable NodeId hubOf(@Nullable PeerPath path) {
        return path instanceof PeerPath.ViaHub viaHub ? viaHub.hub() : null;
    }

    private Set<NodeId> matching(Predicate<PeerPath> predicate) {
        return selected.entrySet().stream()
                .filter(entry -> predicate.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Forgets the nodes that do not match. The predicate must be thread-safe. */
    public void retain(Predicate<NodeId> keep) {
        selected.keySet().removeIf(keep.negate());
        active.keySet().removeIf(keep.negate());
        unconnected.removeIf(keep.negate());
        withSession.removeIf(keep.negate());
        staticPaths.retain(keep);
        hubMonitor.retain(keep);
        if (connections != null) {
            connections.retain(InterfaceSlot.MAIN, keep);
        }
    }

    /** Confirms that the selected paths have been applied to WireGuard. */
    public void commit() {
        if (connections != null) {
            connections.commit();
        }
    }

    public Map<NodeId, PeerPath> selected() {
        return Collections.unmodifiableMap(selected);
    }

    /** Returns the hub that forwards this node's traffic. Null unless this node is a spoke with a hub. */
    public @Nullable NodeId hub() {
        return hub;
    }

    /** Returns whether all paths stay as they are until there is traffic or the netmap changes. */
    public boolean isIdle() {
        return active.isEmpty() && unconnected.isEmpty() && !isPingingHubs;
    }

    /** Returns the peers whose path is in doubt, and must be selected again after {@link #nextDelay}. */
    public Set<NodeId> unsettled() {
        Set<NodeId> unsettled = new HashSet<>();
        active.forEach((peer, connection) -> {
            PathState state = connection.state();
            boolean switched = state.phase() == PathPhase.RELAYED && connection.millisInPhase() < SWITCH_MILLIS;
            if (switched || (state.isSuspect() && state.phase() != PathPhase.UNREACHABLE)) {
                unsettled.add(peer);
            }
        });
        return unsettled;
    }

    /** Returns the delay before the next selection, if a path needs one before the next periodic pass. */
    public Optional<Duration> nextDelay() {
        return unsettled().isEmpty() ? Optional.empty() : Optional.of(POLL_INTERVAL);
    }

    /** Returns whether a peer's connection is being set up or works. */
    public boolean isResponsive(NodeId peer) {
        Snapshot connection = active.get(peer);
        return connection != null && connection.state().phase() != PathPhase.UNREACHABLE;
    }

    public PathReport report(Instant now) {
        List<PathReport.Connection> entries = new ArrayList<>();
        active.forEach((peer, connection) -> {
            PathState state = connection.state();
            boolean stalled = state.isConnected()
                    && !withSession.contains(peer)
                    && connection.millisInPhase() >= HANDSHAKE_MILLIS;
            NetworkPath path = state.isConnected() && !stalled ? state.path() : null;
            entries.add(new PathReport.Connection(
                    peer,
                    stalled ? PathPhase.UNREACHABLE : state.phase(),
                    path instanceof NetworkPath.Relayed relayed ? relayed.relay() : null,
                    path instanceof NetworkPath.Direct direct ? direct.endpoint() : null));
        });
        Set<NodeId> listed = staticPeers;
        return new PathReport(
                connections == null
                        ? List.of()
                        : connections.sharedPorts().values().stream().sorted().toList(),
                listed == null ? null : List.copyOf(new TreeSet<>(listed)),
                connections == null ? List.of() : connections.relayStatus(),
                entries,
                sessions.usable(now));
    }

    /** Returns the changes that let WireGuard reach as many peers as possible once the agent has stopped. */
    public List<WireGuardChange> handOver(Netmap netmap) {
        Map<NodeId, Endpoint> endpoints = connections == null ? Map.of() : connections.unassistedEndpoints();
        List<WireGuardChange> changes = new ArrayList<>();
        for (Member peer : netmap.agents()) {
            Endpoint endpoint = endpoints.get(peer.id());
            if (endpoint != null
                    && selected.get(peer.id()) instanceof PeerPath.OnDemand path
                    && path.main().address().isLoopback()) {
                changes.add(new WireGuardChange.SetEndpoint(
                        ObservedWireGuardState.MAIN, peer.keys().main(), endpoint));
            }
        }
        return changes;
    }

    @Override
    public void close() {
        hubMonitor.close();
    }
}
