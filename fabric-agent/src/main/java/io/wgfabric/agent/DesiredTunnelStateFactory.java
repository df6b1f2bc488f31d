package io.wgfabric.agent;

import io.wgfabric.agent.firewall.ForwardingConfigurator;
import io.wgfabric.agent.paths.PathSelector;
import io.wgfabric.agent.paths.PingResult;
import io.wgfabric.agent.wireguard.DesiredPeer;
import io.wgfabric.agent.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.wireguard.InterfaceKeyAndPort;
import io.wgfabric.agent.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.peering.EndpointCandidate;
import io.wgfabric.core.peering.PeerPath;
import io.wgfabric.core.peering.RelaySelector;
import io.wgfabric.core.peering.RoutePlan;
import io.wgfabric.core.wire.PresharedKeyRequest.PeerPair;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
            Function<PeerPair, @Nullable PresharedKey> psk) {}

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
        RoutePlan routes =
                new RoutePlan(netmap, self, context.paths(), context.hub(), context.attached(), context.exit());
        Map<NodeId, Set<Prefix>> allowedIps = routes.allowedIpsByPeer();
        List<DesiredPeer> peers = new ArrayList<>();
        for (Member member : netmap.members()) {
            PeerPath path = context.paths().get(member.id());
            PeerPath.Direct direct =
                    path instanceof PeerPath.Relayed relayed ? relayed.attempt() : (PeerPath.Direct) path;
            if (direct != null) {
                Set<Prefix> allowed = allowedIps.getOrDefault(member.id(), Set.of());
                peers.add(peer(self, member, direct, allowed, slot -> psk(self, member, slot, keys, context.psk())));
            }
        }
        return new DesiredWireGuardState(
                self.addresses(),
                routes.routedPrefixes(),
                context.mtu(),
                slotKey(self, keys, InterfaceSlot.MAIN),
                spare ? slotKey(self, keys, InterfaceSlot.SPARE) : null,
                peers);
    }

    static ForwardingConfigurator.Config forwarding(Netmap netmap, Member self) {
        boolean relays = RelaySelector.canRelay(self) || self.isGateway();
        return new ForwardingConfigurator.Config(
                relays, netmap.pools(), self.subnetRoutes(), netmap.subnetsOfOthers(self));
    }

    static boolean isExitNode(Member member) {
        return member.subnetRoutes().stream().anyMatch(network -> network.length() == 0);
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
