package io.wgfabric.agent;

import io.wgfabric.agent.dns.DnsServer;
import io.wgfabric.agent.firewall.ForwardingConfigurator;
import io.wgfabric.agent.firewall.PacketFilter;
import io.wgfabric.agent.paths.EndpointCandidate;
import io.wgfabric.agent.paths.PathSelector;
import io.wgfabric.agent.paths.PeerPath;
import io.wgfabric.agent.paths.PeerPathChangeNotifier;
import io.wgfabric.agent.paths.PingResult;
import io.wgfabric.agent.wireguard.DesiredPeer;
import io.wgfabric.agent.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.wireguard.InterfaceKeyAndPort;
import io.wgfabric.agent.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.GatewaySettings;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.state.TenantIsolationHandler;
import io.wgfabric.core.wire.PresharedKeyRequest.PeerPair;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Computes the desired state of this node's interfaces from the netmap and the node's keys. Has no side effects. */
final class DesiredTunnelStateFactory {
    private DesiredTunnelStateFactory() {}

    /**
     * The host-local inputs to the WireGuard configuration. The netmap does not contain them.
     *
     * @param hub see {@link PathSelector#hub}
     * @param attached the subnets directly attached to other interfaces, which are never routed through a peer
     * @param psk looks up the PSK that two nodes share, or null if it is unknown
     */
    record LocalContext(
            Map<NodeId, PeerPath> paths,
            @Nullable NodeId hub,
            int mtu,
            Collection<Prefix> attached,
            @Nullable NodeId exit,
            Function<PeerPair, @Nullable PresharedKey> psk) {

        boolean isAttached(Prefix route) {
            return attached.stream().anyMatch(subnet -> subnet.contains(route));
        }
    }

    /** Returns the desired WireGuard state at startup. No path to a peer has been probed at that point. */
    static DesiredWireGuardState of(Netmap netmap, Member self, WireGuardKeys keys) {
        return of(netmap, self, keys, List.of());
    }

    static DesiredWireGuardState of(Netmap netmap, Member self, WireGuardKeys keys, Collection<Prefix> attached) {
        ObservedWireGuardState absent =
                new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent());
        PathSelector paths = new PathSelector();
        Map<NodeId, PeerPath> initialPaths = paths.select(netmap, self, absent, node -> PingResult.NONE, Instant.EPOCH);
        var context = new LocalContext(initialPaths, paths.hub(), netmap.mtu(), attached, null, pair -> null);
        return of(netmap, self, keys, context);
    }

    static DesiredWireGuardState of(Netmap netmap, Member self, WireGuardKeys keys, LocalContext context) {
        boolean spare = preparesSpare(self) || netmap.members().stream().anyMatch(Member::usesSpare);
        Map<NodeId, Set<Prefix>> allowedIps = allowedIpsByPeer(netmap, self, context);
        List<Prefix> routed = new ArrayList<>(netmap.pools());
        routed.addAll(routesViaHub(netmap, self, context));
        netmap.devices().stream()
                .filter(device -> !self.id().equals(device.gateway()))
                .forEach(device -> routed.addAll(withoutAttached(routes(device), context)));
        List<DesiredPeer> peers = new ArrayList<>();
        for (Member member : netmap.members()) {
            PeerPath path = context.paths().get(member.id());
            if (path != null) {
                routed.addAll(routesVia(member, path, context));
            }
            PeerPath.Direct direct =
                    path instanceof PeerPath.Relayed relayed ? relayed.attempt() : (PeerPath.Direct) path;
            if (direct != null) {
                Set<Prefix> allowed = allowedIps.getOrDefault(member.id(), Set.of());
                peers.add(peer(self, member, direct, allowed, slot -> psk(self, member, slot, keys, context.psk())));
            }
        }
        return new DesiredWireGuardState(
                self.addresses(),
                routed,
                context.mtu(),
                slotKey(self, keys, InterfaceSlot.MAIN),
                spare ? slotKey(self, keys, InterfaceSlot.SPARE) : null,
                peers);
    }

    /**
     * Returns the WireGuard allowed IPs of each peer. These are its own addresses and subnet routes if it is direct,
     * plus those of the nodes and devices that it forwards for. A spoke's hub also gets the pools and the subnet routes
     * of other spokes.
     */
    private static Map<NodeId, Set<Prefix>> allowedIpsByPeer(Netmap netmap, Member self, LocalContext context) {
        Map<NodeId, Set<Prefix>> allowedIps = new HashMap<>();
        if (context.hub() != null) {
            Set<Prefix> prefixes = allowedIps.computeIfAbsent(context.hub(), id -> new TreeSet<>());
            prefixes.addAll(netmap.pools());
            prefixes.addAll(routesViaHub(netmap, self, context));
        }
        for (Member member : netmap.members()) {
            PeerPath path = context.paths().get(member.id());
            if (path == null) {
                continue;
            }
            NodeId nextHop = path instanceof PeerPath.Relayed relayed ? relayed.via() : member.id();
            Set<Prefix> prefixes = allowedIps.computeIfAbsent(nextHop, id -> new TreeSet<>());
            prefixes.addAll(routesVia(member, path, context));
            if (context.hub() == null || member.isHub()) {
                member.addresses().forEach(address -> prefixes.add(address.toPrefix()));
            }
        }
        for (Member device : netmap.devices()) {
            NodeId gateway = device.gateway();
            PeerPath path = gateway == null ? null : context.paths().get(gateway);
            if (path != null) {
                Set<Prefix> prefixes = allowedIps.computeIfAbsent(
                        path instanceof PeerPath.Relayed relayed ? relayed.via() : gateway, id -> new TreeSet<>());
                device.addresses().forEach(address -> prefixes.add(address.toPrefix()));
                prefixes.addAll(withoutAttached(routes(device), context));
            }
        }
        return allowedIps;
    }

    private static List<Prefix> withoutAttached(List<Prefix> networks, LocalContext context) {
        return networks.stream().filter(network -> !context.isAttached(network)).toList();
    }

    /**
     * Returns the subnet routes that are reached through a node. Only the selected exit node gets the default route,
     * and only on a direct path, because a relay has its own.
     */
    private static List<Prefix> routesVia(Member member, PeerPath path, LocalContext context) {
        boolean useAsExit = member.id().equals(context.exit()) && path instanceof PeerPath.Direct;
        return routes(member).stream()
                .filter(route -> route.length() == 0 ? useAsExit : !context.isAttached(route))
                .toList();
    }

    /** Returns the subnet routes that this node reaches through its hub. They belong to other spokes. */
    private static List<Prefix> routesViaHub(Netmap netmap, Member self, LocalContext context) {
        return netmap.routesViaHubs().stream()
                .filter(route -> !routes(self).contains(route) && !context.isAttached(route))
                .toList();
    }

    static ForwardingConfigurator.Config forwarding(Netmap netmap, Member self) {
        boolean relays = PathSelector.canRelay(self) || self.isGateway();
        List<Prefix> relayedRoutes = relays ? subnetsOfOthers(netmap, self) : List.of();
        return new ForwardingConfigurator.Config(relays, netmap.pools(), routes(self), relayedRoutes);
    }

    private static List<Prefix> subnetsOfOthers(Netmap netmap, Member self) {
        return netmap.members().stream()
                .filter(member -> !member.id().equals(self.id()))
                .flatMap(member -> routes(member).stream())
                .filter(network -> network.length() > 0)
                .toList();
    }

    /** Returns the inbound traffic that this node's firewall must allow. Null means all traffic. */
    static PacketFilter.@Nullable Config filterScope(Netmap netmap, Member self) {
        List<FilterRule> rules = netmap.filterRulesFor(self).orElse(null);
        if (rules == null) {
            return null;
        }
        List<Prefix> transit = new ArrayList<>(netmap.pools());
        transit.addAll(netmap.routesViaHubs());
        transit.addAll(subnetsOfOthers(netmap, self));
        List<Prefix> subnets = new ArrayList<>(routes(self));
        subnets.removeIf(network -> network.length() == 0);
        GatewaySettings gateways = self.isGateway() ? netmap.gateways() : null;
        if (gateways != null) {
            netmap.devices().forEach(device -> subnets.addAll(device.prefixes()));
        }
        return new PacketFilter.Config(
                rules,
                self.addresses(),
                subnets,
                self.isHub() ? transit : List.of(),
                self.api() == null ? Set.of() : Set.of(RouteConfigFactory.port(self.api())),
                Set.of(PeerPathChangeNotifier.PORT, DnsServer.PORT),
                gateways == null ? List.of() : gateways.addresses(),
                belongsToTenant(self) && !self.isHub() ? hubsAndManagers(netmap) : null);
    }

    private static boolean belongsToTenant(Member self) {
        return self.tags() != null
                && self.tags().stream().anyMatch(tag -> tag.startsWith(TenantIsolationHandler.TAG_PREFIX));
    }

    private static List<Prefix> hubsAndManagers(Netmap netmap) {
        return netmap.members().stream()
                .filter(member -> member.isHub() || member.role() == NodeRole.MGMT)
                .flatMap(member -> member.addresses().stream())
                .map(Address::toPrefix)
                .toList();
    }

    static boolean isExitNode(Member member) {
        return routes(member).stream().anyMatch(network -> network.length() == 0);
    }

    static List<Prefix> routes(Member member) {
        return member.routes() == null ? List.of() : member.routes();
    }

    /** Returns the private key and listen port for one of this node's two WireGuard interfaces. */
    private static InterfaceKeyAndPort slotKey(Member self, WireGuardKeys keys, InterfaceSlot slot) {
        // The phase that installs a new key starts once all online nodes have left the interface.
        KeyRotation.Phase switchPhase =
                slot == InterfaceSlot.MAIN ? KeyRotation.Phase.MOVE_BACK : KeyRotation.Phase.REKEY_SPARE;
        return new InterfaceKeyAndPort(key(self, keys, slot), self.endpoints().port(slot), phase(self) == switchPhase);
    }

    /**
     * Returns the private key to configure on a WireGuard interface. This is normally the key that matches the netmap.
     * The spare slot gets its next key before publication, because no peer uses it yet. The main slot does not:
     * changing its key ends its sessions, and if the rotation were then aborted, peers would move back to sessions that
     * still look alive to them.
     */
    private static PrivateKey key(Member self, WireGuardKeys keys, InterfaceSlot slot) {
        PrivateKey next = keys.next(slot);
        if (next == null) {
            return keys.current(slot);
        }
        boolean published = self.keys().key(slot).equals(next.publicKey());
        boolean slotUnused = slot == InterfaceSlot.SPARE && phase(self) == KeyRotation.Phase.REKEY_SPARE;
        return published || slotUnused ? next : keys.current(slot);
    }

    static KeyRotation.Phase rekeyPhase(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? KeyRotation.Phase.REKEY_MAIN : KeyRotation.Phase.REKEY_SPARE;
    }

    static KeyRotation.@Nullable Phase phase(Member self) {
        return self.rotation() == null ? null : self.rotation().phase();
    }

    /**
     * Returns whether this node lacks the private key for one of its public keys. Always false during a key rotation.
     */
    static boolean isMissingKeys(Member self, WireGuardKeys keys) {
        Set<PublicKey> held = keys.allPublic();
        return self.rotation() == null
                && !held.containsAll(Set.of(self.keys().main(), self.keys().spare()));
    }

    /**
     * Returns whether the node is setting up a second WireGuard interface for a key rotation. It does so before peers
     * learn the key, so that their first handshake succeeds.
     */
    private static boolean preparesSpare(Member self) {
        KeyRotation.Phase phase = phase(self);
        return phase == KeyRotation.Phase.REKEY_SPARE || phase == KeyRotation.Phase.READY;
    }

    /**
     * Returns the pre-shared key for a peer. Null until that key has been fetched and the netmap lists this node's
     * current public key.
     */
    private static @Nullable PresharedKey psk(
            Member self,
            Member member,
            InterfaceSlot slot,
            WireGuardKeys keys,
            Function<PeerPair, @Nullable PresharedKey> pskLookup) {
        PeerPair pair = PresharedKeyCache.pair(self, member, slot);
        if (pair.generation() == 0) {
            return PresharedKey.NONE;
        }
        return key(self, keys, slot).publicKey().equals(pair.own()) ? pskLookup.apply(pair) : null;
    }

    private static DesiredPeer peer(
            Member self,
            Member member,
            PeerPath.Direct path,
            Set<Prefix> allowed,
            Function<InterfaceSlot, @Nullable PresharedKey> psk) {
        boolean pairUsesSpare = self.usesSpare() || member.usesSpare() || preparesSpare(self);
        EndpointCandidate candidate = path.candidate();
        return new DesiredPeer(
                member.id().text(),
                allowed,
                member.keys().main(),
                pairUsesSpare ? member.keys().spare() : null,
                self.isOnSpare() || member.isOnSpare() ? ObservedWireGuardState.SPARE : ObservedWireGuardState.MAIN,
                path.initiator(),
                candidate == null ? null : candidate.main(),
                candidate == null ? null : candidate.spare(),
                path.keepaliveSeconds(),
                psk.apply(InterfaceSlot.MAIN),
                psk.apply(InterfaceSlot.SPARE));
    }
}
