package io.wgfabric.agent;

import io.wgfabric.agent.names.NameServer;
import io.wgfabric.agent.paths.Candidate;
import io.wgfabric.agent.paths.Echo;
import io.wgfabric.agent.paths.Path;
import io.wgfabric.agent.paths.Paths;
import io.wgfabric.agent.paths.Signals;
import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.ActualPlane;
import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.DesiredPeer;
import io.wgfabric.agent.wireguard.Forwarding;
import io.wgfabric.agent.wireguard.PacketFilter;
import io.wgfabric.agent.wireguard.PlaneKey;
import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Address;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.KeyRotation;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.state.TenantHandler;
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

/** Derives the desired state of this node's interfaces from the configuration and the node's own keys. Pure. */
final class DesiredNetworks {
    private DesiredNetworks() {}

    /**
     * The facts that a node knows beside its configuration and its keys.
     *
     * @param paths the paths to all other nodes
     * @param hub {@link Paths#hub}
     * @param mtu the MTU of the interfaces
     * @param attached the networks that this machine is in by other interfaces: they are not reached through a node
     * @param exit the node that carries what this machine sends to the internet; null for none
     * @param preshared the pre-shared keys of pairs, as far as they are known
     */
    record Surroundings(
            Map<NodeId, Path> paths,
            @Nullable NodeId hub,
            int mtu,
            Collection<Prefix> attached,
            @Nullable NodeId exit,
            Function<PeerPair, @Nullable PresharedKey> preshared) {

        boolean isAttached(Prefix route) {
            return attached.stream().anyMatch(own -> own.contains(route));
        }
    }

    /** Returns the desired state while nothing is known of the pairs: each has the path with which it begins. */
    static DesiredNetwork of(Netmap netmap, Member self, WireGuardKeys keys) {
        return of(netmap, self, keys, List.of());
    }

    /** @param attached as in {@link Surroundings} */
    static DesiredNetwork of(Netmap netmap, Member self, WireGuardKeys keys, Collection<Prefix> attached) {
        ActualNetwork nothing = new ActualNetwork(ActualPlane.absent(), ActualPlane.absent());
        Paths paths = new Paths();
        Map<NodeId, Path> first = paths.decide(netmap, self, nothing, node -> Echo.NONE, Instant.EPOCH);
        return of(netmap, self, keys, new Surroundings(first, paths.hub(), netmap.mtu(), attached, null, pair -> null));
    }

    /**
     * Returns the desired state of the interfaces.
     *
     * @param self this node's own entry in the netmap
     * @param around what else the node knows
     */
    static DesiredNetwork of(Netmap netmap, Member self, WireGuardKeys keys, Surroundings around) {
        boolean spare = preparesSpare(self) || netmap.members().stream().anyMatch(Member::usesSpare);
        Map<NodeId, Set<Prefix>> carried = carried(netmap, self, around);
        List<Prefix> routed = new ArrayList<>(netmap.pools());
        routed.addAll(beyond(netmap, self, around));
        netmap.devices().stream()
                .filter(device -> !self.id().equals(device.gateway()))
                .forEach(device -> routed.addAll(remote(routes(device), around)));
        List<DesiredPeer> peers = new ArrayList<>();
        for (Member other : netmap.members()) {
            Path path = around.paths().get(other.id());
            if (path != null) {
                routed.addAll(behind(other, path, around));
            }
            Path.Direct direct = path instanceof Path.Relayed relayed ? relayed.attempt() : (Path.Direct) path;
            if (direct != null) {
                Set<Prefix> allowed = carried.getOrDefault(other.id(), Set.of());
                peers.add(peer(
                        self,
                        other,
                        direct,
                        allowed,
                        plane -> preshared(self, other, plane, keys, around.preshared())));
            }
        }
        return new DesiredNetwork(
                self.addresses(),
                routed,
                around.mtu(),
                planeKey(self, keys, InterfaceSlot.MAIN),
                spare ? planeKey(self, keys, InterfaceSlot.SPARE) : null,
                peers);
    }

    /**
     * Returns the prefixes that each node's entry carries: its own addresses and the networks behind it if it is
     * reached directly, and those of the nodes and devices that it forwards to. The hub of a spoke carries the pools,
     * and the networks behind other spokes.
     */
    private static Map<NodeId, Set<Prefix>> carried(Netmap netmap, Member self, Surroundings around) {
        Map<NodeId, Set<Prefix>> carried = new HashMap<>();
        if (around.hub() != null) {
            Set<Prefix> prefixes = carried.computeIfAbsent(around.hub(), id -> new TreeSet<>());
            prefixes.addAll(netmap.pools());
            prefixes.addAll(beyond(netmap, self, around));
        }
        for (Member other : netmap.members()) {
            Path path = around.paths().get(other.id());
            if (path == null) {
                continue;
            }
            NodeId by = path instanceof Path.Relayed relayed ? relayed.via() : other.id();
            Set<Prefix> prefixes = carried.computeIfAbsent(by, id -> new TreeSet<>());
            prefixes.addAll(behind(other, path, around));
            if (around.hub() == null || other.isHub()) {
                other.addresses().forEach(address -> prefixes.add(address.toPrefix()));
            }
        }
        for (Member device : netmap.devices()) {
            NodeId gateway = device.gateway();
            Path path = gateway == null ? null : around.paths().get(gateway);
            if (path != null) {
                Set<Prefix> prefixes = carried.computeIfAbsent(
                        path instanceof Path.Relayed relayed ? relayed.via() : gateway, id -> new TreeSet<>());
                device.addresses().forEach(address -> prefixes.add(address.toPrefix()));
                prefixes.addAll(remote(routes(device), around));
            }
        }
        return carried;
    }

    private static List<Prefix> remote(List<Prefix> networks, Surroundings around) {
        return networks.stream().filter(network -> !around.isAttached(network)).toList();
    }

    /**
     * Returns the networks behind a node that are reached through it. The internet is reached through the chosen exit
     * node alone, and not through a relay, which has its own route there.
     */
    private static List<Prefix> behind(Member member, Path path, Surroundings around) {
        boolean leadsOut = member.id().equals(around.exit()) && path instanceof Path.Direct;
        return routes(member).stream()
                .filter(route -> route.length() == 0 ? leadsOut : !around.isAttached(route))
                .toList();
    }

    /** Returns the networks behind nodes that a spoke is not told of, without its own networks. */
    private static List<Prefix> beyond(Netmap netmap, Member self, Surroundings around) {
        return netmap.routesViaHubs().stream()
                .filter(route -> !routes(self).contains(route) && !around.isAttached(route))
                .toList();
    }

    /** Returns the forwarding that this node does: between others, and to the networks behind it. */
    static Forwarding.Duty forwarding(Netmap netmap, Member self) {
        boolean relays = Paths.forwards(self) || self.isGateway();
        List<Prefix> others = netmap.members().stream()
                .filter(other -> relays && !other.id().equals(self.id()))
                .flatMap(other -> routes(other).stream())
                .filter(network -> network.length() > 0)
                .toList();
        return new Forwarding.Duty(relays, netmap.pools(), routes(self), others);
    }

    /** Returns the packets that the access policy lets in to this node; null for all packets. */
    static PacketFilter.@Nullable Scope admitted(Netmap netmap, Member self) {
        List<FilterRule> rules = netmap.filterRulesFor(self).orElse(null);
        if (rules == null) {
            return null;
        }
        List<Prefix> elsewhere = new ArrayList<>(netmap.pools());
        elsewhere.addAll(netmap.routesViaHubs());
        netmap.members().stream()
                .filter(other -> !other.id().equals(self.id()))
                .flatMap(other -> routes(other).stream())
                .filter(network -> network.length() > 0)
                .forEach(elsewhere::add);
        List<Prefix> behind = new ArrayList<>(routes(self));
        behind.removeIf(network -> network.length() == 0);
        GatewaySettings shared = self.isGateway() ? netmap.gateways() : null;
        if (shared != null) {
            netmap.devices().forEach(device -> behind.addAll(device.prefixes()));
        }
        return new PacketFilter.Scope(
                rules,
                self.addresses(),
                behind,
                self.isHub() ? elsewhere : List.of(),
                self.api() == null ? Set.of() : Set.of(HostRouting.port(self.api())),
                Set.of(Signals.PORT, NameServer.PORT),
                shared == null ? List.of() : shared.addresses(),
                isOfTenant(self) && !self.isHub() ? hubsAndManagers(netmap) : null);
    }

    /** A peer of a tenant does not even answer the echo requests of another. */
    private static boolean isOfTenant(Member self) {
        return self.tags() != null && self.tags().stream().anyMatch(tag -> tag.startsWith(TenantHandler.TAG_PREFIX));
    }

    private static List<Prefix> hubsAndManagers(Netmap netmap) {
        return netmap.members().stream()
                .filter(member -> member.isHub() || member.role() == Role.MGMT)
                .flatMap(member -> member.addresses().stream())
                .map(Address::toPrefix)
                .toList();
    }

    /** Whether a node leads others to the internet. */
    static boolean isExit(Member member) {
        return routes(member).stream().anyMatch(network -> network.length() == 0);
    }

    static List<Prefix> routes(Member member) {
        return member.routes() == null ? List.of() : member.routes();
    }

    /**
     * Returns the key and the port of a plane. The phase in which a plane gets its key begins when all online nodes
     * have left the plane: the rest catch up later.
     */
    private static PlaneKey planeKey(Member self, WireGuardKeys keys, InterfaceSlot plane) {
        KeyRotation.Phase turns =
                plane == InterfaceSlot.MAIN ? KeyRotation.Phase.MOVE_BACK : KeyRotation.Phase.REKEY_SPARE;
        return new PlaneKey(key(self, keys, plane), self.endpoints().port(plane), phase(self) == turns);
    }

    /**
     * Returns the key that the others know. The spare plane gets its next key before they know it, since no pair is
     * there yet. The main plane does not: its sessions would end with its key, and if the rotation were given up then,
     * the others would move back to sessions that look alive to them.
     */
    private static PrivateKey key(Member self, WireGuardKeys keys, InterfaceSlot plane) {
        PrivateKey next = keys.next(plane);
        if (next == null) {
            return keys.current(plane);
        }
        boolean published = self.keys().key(plane).equals(next.publicKey());
        boolean idle = plane == InterfaceSlot.SPARE && phase(self) == KeyRotation.Phase.REKEY_SPARE;
        return published || idle ? next : keys.current(plane);
    }

    static KeyRotation.Phase phaseThatRekeys(InterfaceSlot plane) {
        return plane == InterfaceSlot.MAIN ? KeyRotation.Phase.REKEY_MAIN : KeyRotation.Phase.REKEY_SPARE;
    }

    static KeyRotation.@Nullable Phase phase(Member self) {
        return self.rotation() == null ? null : self.rotation().phase();
    }

    /** Whether others use a key of this node that it has not, and no rotation is under way that would end this. */
    static boolean lacksKeys(Member self, WireGuardKeys keys) {
        return self.rotation() == null
                && !keys.allPublic()
                        .containsAll(Set.of(self.keys().main(), self.keys().spare()));
    }

    /**
     * Whether a node prepares its spare plane. A rotating node has it ready before the others hear of its key, so that
     * the first try succeeds.
     */
    private static boolean preparesSpare(Member self) {
        KeyRotation.Phase phase = phase(self);
        return phase == KeyRotation.Phase.REKEY_SPARE || phase == KeyRotation.Phase.READY;
    }

    /**
     * Returns the pre-shared key of a pair on a plane; null while it is not known. That is so for a key of this node
     * that the others do not know, since it has no generation yet.
     */
    private static @Nullable PresharedKey preshared(
            Member self,
            Member other,
            InterfaceSlot plane,
            WireGuardKeys keys,
            Function<PeerPair, @Nullable PresharedKey> known) {
        PeerPair pair = PairKeys.pair(self, other, plane);
        if (pair.generation() == 0) {
            return PresharedKey.NONE;
        }
        return key(self, keys, plane).publicKey().equals(pair.own()) ? known.apply(pair) : null;
    }

    private static DesiredPeer peer(
            Member self,
            Member other,
            Path.Direct path,
            Set<Prefix> allowed,
            Function<InterfaceSlot, @Nullable PresharedKey> preshared) {
        boolean pairUsesSpare = self.usesSpare() || other.usesSpare() || preparesSpare(self);
        Candidate candidate = path.candidate();
        return new DesiredPeer(
                other.id().text(),
                allowed,
                other.keys().main(),
                pairUsesSpare ? other.keys().spare() : null,
                self.isOnSpare() || other.isOnSpare() ? ActualNetwork.SPARE : ActualNetwork.MAIN,
                path.initiator(),
                candidate == null ? null : candidate.main(),
                candidate == null ? null : candidate.spare(),
                path.keepaliveSeconds(),
                preshared.apply(InterfaceSlot.MAIN),
                preshared.apply(InterfaceSlot.SPARE));
    }
}
