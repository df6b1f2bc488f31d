package io.wgfabric.agent;

import io.wgfabric.agent.backend.WireGuardBackendFactory;
import io.wgfabric.agent.firewall.DropStatistics;
import io.wgfabric.agent.firewall.FirewallConflictDetector;
import io.wgfabric.agent.firewall.NftablesFirewall;
import io.wgfabric.agent.firewall.PacketFilter;
import io.wgfabric.agent.paths.PathReport;
import io.wgfabric.agent.paths.PingProber;
import io.wgfabric.agent.system.NetworkConfigException;
import io.wgfabric.agent.underlay.LocalSubnets;
import io.wgfabric.agent.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.wireguard.ObservedPeerState;
import io.wgfabric.agent.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.wireguard.WireGuardBackend;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.storage.IdentityStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of the local node, which can be read without a manager or a running agent.
 *
 * @param exit the exit node in use, or null if the host uses its own default route
 * @param warnings one line for each problem found on this host
 * @param denied the connections that the access policy has recently denied on this node
 */
public record LocalNodeStatus(
        ClusterId cluster,
        NodeId node,
        NodeName name,
        NodeRole role,
        List<Address> addresses,
        Revision revision,
        String interfaceName,
        String backend,
        boolean up,
        List<PeerStatus> peers,
        @Nullable ExitNodeStatus exit,
        List<String> warnings,
        List<DropStatistics.DeniedConnection> denied) {
    private static final int PING_CONCURRENCY = 32;
    private static final double NANOS_PER_MILLI = 1_000_000.0;

    /** The total time limit for pinging all nodes. */
    private static final Duration TOTAL_PING_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The status of the selected exit node.
     *
     * @param name null if the node is no longer in the netmap
     * @param carries the default routes currently sent to it; empty while it has no direct path or is not approved
     */
    public record ExitNodeStatus(NodeId node, @Nullable NodeName name, List<Prefix> carries) {}

    /**
     * The status of a peer as reported by the WireGuard interfaces.
     *
     * @param plane the WireGuard interface, main or spare, that carries the peer's traffic
     * @param via the relay, or null if the path is direct
     * @param endpoint the endpoint of the direct session, even if it carries no traffic; null before the first
     *     handshake if the peer is the initiator
     * @param lastHandshake null if there has been none
     * @param roundTripMillis the ping round-trip time, or null if no ping was sent or there was no reply within 2 s
     */
    public record PeerStatus(
            NodeId node,
            NodeName name,
            NodeRole role,
            List<Address> addresses,
            InterfaceSlot plane,
            @Nullable NodeName via,
            @Nullable Endpoint endpoint,
            @Nullable Instant lastHandshake,
            long receivedBytes,
            long sentBytes,
            @Nullable Double roundTripMillis) {
        PeerStatus withRoundTrip(@Nullable Double millis) {
            return new PeerStatus(
                    node, name, role, addresses, plane, via, endpoint, lastHandshake, receivedBytes, sentBytes, millis);
        }
    }

    /**
     * Reads the status of the local node.
     *
     * @throws IOException if the data directory is unreadable or has no joined node
     * @throws NetworkConfigException if the interfaces cannot be read
     */
    public static LocalNodeStatus read(LocalNodeStore store) throws IOException {
        IdentityStore.Identity identity = store.identity();
        String interfaceName = identity.interfaceName();
        if (interfaceName == null) {
            throw new IOException("cannot read the tunnel status: this node was set up without a WireGuard interface");
        }
        Netmap netmap = netmap(store, identity);
        WireGuardBackend tunnel =
                WireGuardBackendFactory.openForMaintenance(interfaceName, store.wireGuardPublicKeys());
        ObservedWireGuardState actual = tunnel.read();
        PathReport paths = store.hostSettings().pathReport().orElse(PathReport.INITIAL);
        return new LocalNodeStatus(
                identity.cluster(),
                identity.node(),
                identity.name(),
                identity.role(),
                netmap.member(identity.node()).map(Member::addresses).orElse(List.of()),
                netmap.revision(),
                interfaceName,
                tunnel.description(),
                actual.main().up(),
                netmap.agents().stream()
                        .filter(member -> !member.id().equals(identity.node()))
                        .map(member -> peer(member, netmap, actual, paths))
                        .toList(),
                exit(store, netmap, actual),
                collectWarnings(store, netmap, identity, interfaceName),
                new PacketFilter(new NftablesFirewall(), interfaceName).drops().recentlyDenied());
    }

    private static List<String> collectWarnings(
            LocalNodeStore store, Netmap netmap, IdentityStore.Identity identity, String interfaceName)
            throws IOException {
        List<String> messages = new ArrayList<>(warnings(netmap, interfaceName, LocalSubnets.attached()));
        store.hostSettings()
                .quarantineReason()
                .ifPresent(reason -> messages.add("tunnels are down: this node is quarantined (" + reason + ")"));
        store.hostSettings().filterError().ifPresent(messages::add);
        findRouteLeak(netmap, identity.node()).ifPresent(messages::add);
        firewallConflicts(netmap, identity).stream()
                .filter(conflict -> conflict.hook() == FirewallConflictDetector.Hook.FORWARD)
                .forEach(conflict -> messages.add(conflict.text()));
        return List.copyOf(messages);
    }

    private static @Nullable ExitNodeStatus exit(LocalNodeStore store, Netmap netmap, ObservedWireGuardState actual)
            throws IOException {
        NodeId node = store.hostSettings().selectedExitNode();
        if (node == null) {
            return null;
        }
        Member member = netmap.member(node).orElse(null);
        ObservedPeerState entry = member == null ? null : find(actual.main(), member, InterfaceSlot.MAIN);
        Set<Prefix> allowedIps = entry == null ? Set.of() : entry.allowedIps();
        List<Prefix> defaultRoutes =
                allowedIps.stream().filter(prefix -> prefix.length() == 0).toList();
        return new ExitNodeStatus(node, member == null ? null : member.name(), defaultRoutes);
    }

    /** Returns a one-line warning if packets to other nodes bypass the overlay. */
    public static Optional<String> findRouteLeak(Netmap netmap, NodeId self) {
        return LocalSubnets.findRouteLeak(netmap, self);
    }

    /** Finds the host firewall rules that block overlay traffic. Both incoming and forwarded traffic count. */
    public static List<FirewallConflictDetector.Conflict> firewallConflicts(
            Netmap netmap, IdentityStore.Identity identity) {
        String name = identity.interfaceName();
        if (name == null) {
            return List.of();
        }
        Member self = netmap.member(identity.node()).orElse(null);
        boolean forwards = self != null
                && !DesiredTunnelStateFactory.forwarding(netmap, self).isEmpty();
        Set<String> interfaces = self != null && self.isGateway()
                ? WireGuardBackendFactory.allInterfaces(name)
                : WireGuardBackendFactory.interfaceNames(name);
        return FirewallConflictDetector.find(interfaces).stream()
                .filter(conflict -> forwards || conflict.hook() == FirewallConflictDetector.Hook.INPUT)
                .toList();
    }

    public static List<String> warnings(
            Netmap netmap, String interfaceName, List<LocalSubnets.AttachedAddress> addresses) {
        return LocalSubnets.overlaps(netmap.pools(), addresses, WireGuardBackendFactory.allInterfaces(interfaceName))
                .stream()
                .map(LocalSubnets.PoolOverlap::text)
                .toList();
    }

    /** Returns the node's stored netmap, or throws if it is missing or cannot be verified. */
    public static Netmap netmap(LocalNodeStore store, IdentityStore.Identity identity) throws IOException {
        SignedNetmap stored = store.netmapFile()
                .read()
                .orElseThrow(() -> new IOException("this node has not received its network configuration yet;"
                        + " start it with 'fabric peer run' if it is stopped, or run 'fabric node approve'"
                        + " if it is pending approval"));
        try {
            return verify(store, identity, stored);
        } catch (CryptoException e) {
            throw new IOException("cannot verify the stored netmap; run the agent to fetch a new one", e);
        }
    }

    static Netmap verify(LocalNodeStore store, IdentityStore.Identity identity, SignedNetmap stored) {
        var verifier =
                new NetmapVerifier(identity.cluster(), store.identityStore()::trustedCas, InstantSource.system());
        return verifier.restore(stored).verified().netmap();
    }

    /** Returns a copy that lists the given warning first. */
    public LocalNodeStatus withWarning(String warning) {
        List<String> all = Stream.concat(Stream.of(warning), warnings.stream()).toList();
        return new LocalNodeStatus(
                cluster, node, name, role, addresses, revision, interfaceName, backend, up, peers, exit, all, denied);
    }

    /** Returns a copy with the ping round-trip time of each connected peer. May block for several seconds. */
    public LocalNodeStatus withRoundTrips() {
        Instant now = Instant.now();
        ExecutorService executor = Executors.newFixedThreadPool(PING_CONCURRENCY);
        try {
            List<Future<PeerStatus>> futures = peers.stream()
                    .map(peer -> executor.submit(() -> ping(peer, now)))
                    .toList();
            List<PeerStatus> results = new ArrayList<>();
            for (int i = 0; i < futures.size(); i++) {
                results.add(awaitResult(futures.get(i), peers.get(i), now));
            }
            return new LocalNodeStatus(
                    cluster,
                    node,
                    name,
                    role,
                    addresses,
                    revision,
                    interfaceName,
                    backend,
                    up,
                    results,
                    exit,
                    warnings,
                    denied);
        } finally {
            executor.shutdownNow();
        }
    }

    private static PeerStatus awaitResult(Future<PeerStatus> future, PeerStatus fallback, Instant start) {
        Duration remaining = Duration.between(Instant.now(), start.plus(TOTAL_PING_TIMEOUT));
        try {
            return future.get(Math.max(1, remaining.toMillis()), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return fallback;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return fallback;
        }
    }

    /** Measures the round-trip time to a peer. Skips a peer without a session if the ping would trigger a handshake. */
    private static PeerStatus ping(PeerStatus peer, Instant now) {
        Instant handshake = peer.lastHandshake();
        boolean live = handshake != null
                && handshake.plus(ObservedPeerState.SESSION_LIFETIME).isAfter(now);
        if (peer.addresses().isEmpty() || (peer.via() == null && !live)) {
            return peer;
        }
        try {
            Duration roundTrip = PingProber.ping(peer.addresses().get(0).toInetAddress());
            return peer.withRoundTrip(roundTrip.toNanos() / NANOS_PER_MILLI);
        } catch (IOException e) {
            return peer;
        }
    }

    private static PeerStatus peer(Member member, Netmap netmap, ObservedWireGuardState actual, PathReport paths) {
        ObservedPeerState main = find(actual.main(), member, InterfaceSlot.MAIN);
        ObservedPeerState spare = find(actual.spare(), member, InterfaceSlot.SPARE);
        boolean onSpare = member.addresses().stream()
                .anyMatch(address ->
                        actual.spare().routes().keySet().stream().anyMatch(prefix -> prefix.contains(address)));
        ObservedPeerState active = onSpare ? spare : main;
        InterfaceSlot slot = onSpare ? InterfaceSlot.SPARE : InterfaceSlot.MAIN;
        return new PeerStatus(
                member.id(),
                member.name(),
                member.role(),
                member.addresses(),
                slot,
                paths.connection(member.id())
                        .map(PathReport.Connection::relay)
                        .flatMap(netmap::member)
                        .map(Member::name)
                        .orElse(via(member, netmap, onSpare ? actual.spare() : actual.main(), slot)),
                active == null ? null : active.remoteEndpoint(),
                active == null ? null : active.lastHandshake(),
                bytes(main, spare, true),
                bytes(main, spare, false),
                null);
    }

    /**
     * Returns the relay that carries traffic to a node. Derived from WireGuard's allowed IPs; null if there is none.
     */
    private static @Nullable NodeName via(
            Member member, Netmap netmap, ObservedInterfaceState state, InterfaceSlot slot) {
        if (member.addresses().isEmpty()) {
            return null;
        }
        Address address = member.addresses().get(0);
        Member nextHop = member;
        int longestPrefix = -1;
        for (Member candidate : netmap.members()) {
            ObservedPeerState entry = find(state, candidate, slot);
            for (Prefix prefix : entry == null ? Set.<Prefix>of() : entry.allowedIps()) {
                if (prefix.length() > Math.max(0, longestPrefix)
                        && prefix.isV4() == address.isV4()
                        && prefix.contains(address)) {
                    longestPrefix = prefix.length();
                    nextHop = candidate;
                }
            }
        }
        return nextHop.id().equals(member.id()) ? null : nextHop.name();
    }

    private static @Nullable ObservedPeerState find(ObservedInterfaceState state, Member member, InterfaceSlot slot) {
        return state.peers().get(member.keys().key(slot));
    }

    private static long bytes(@Nullable ObservedPeerState main, @Nullable ObservedPeerState spare, boolean received) {
        return Stream.concat(Stream.ofNullable(main), Stream.ofNullable(spare))
                .mapToLong(peer -> received ? peer.receivedBytes() : peer.sentBytes())
                .sum();
    }
}
