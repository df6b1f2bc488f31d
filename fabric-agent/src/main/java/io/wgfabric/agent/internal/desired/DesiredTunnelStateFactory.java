package io.wgfabric.agent.internal.desired;

import io.wgfabric.agent.internal.firewall.ForwardingConfigurator;
import io.wgfabric.agent.internal.keys.KeySelector;
import io.wgfabric.agent.internal.keys.PresharedKeyCache;
import io.wgfabric.agent.internal.paths.PathCoordinator;
import io.wgfabric.agent.internal.paths.PeerPath;
import io.wgfabric.agent.internal.wireguard.DesiredPeer;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.InterfaceKeyAndPort;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.peering.HubSelector;
import io.wgfabric.protocol.internal.peering.RoutePlan;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest.PeerPair;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Computes the desired state of this node's interfaces from the netmap and the node's keys. Has no side effects. */
public final class DesiredTunnelStateFactory {
    private DesiredTunnelStateFactory() {}

    /**
     * The host-local inputs to the WireGuard configuration. The netmap does not contain them.
     *
     * @param hub see {@link PathCoordinator#hub}
     * @param excluded see {@link RouteConfigFactory#loadExcludedRanges}
     * @param psk looks up the PSK that two nodes share, or null if it is unknown
     */
    public record LocalContext(
            Map<NodeId, PeerPath> paths,
            @Nullable NodeId hub,
            int mtu,
            Collection<Prefix> excluded,
            @Nullable NodeId exit,
            Function<PeerPair, @Nullable PresharedKey> psk) {}

    /** Returns the desired addresses and routes, which follow from the netmap alone. The result has no peers. */
    public static DesiredWireGuardState withoutPeers(
            Netmap netmap, Member self, WireGuardKeys keys, Collection<Prefix> excluded) {
        NodeId hub = HubSelector.select(netmap, self, any -> true).orElse(null);
        return of(netmap, self, keys, new LocalContext(Map.of(), hub, netmap.mtu(), excluded, null, pair -> null));
    }

    public static DesiredWireGuardState of(Netmap netmap, Member self, WireGuardKeys keys, LocalContext context) {

        RoutePlan routes = new RoutePlan(netmap, self, context.hub(), context.excluded(), context.exit());
        Map<NodeId, Set<Prefix>> allowedIps = routes.allowedIpsByPeer();
        List<DesiredPeer> peers = new ArrayList<>();
        for (Member member : netmap.members()) {
            PeerPath path = context.paths().get(member.id());
            if (path != null) {
                Set<Prefix> allowed = allowedIps.getOrDefault(member.id(), Set.of());
                peers.add(peer(self, member, path, allowed, slot -> psk(self, member, slot, keys, context.psk())));
            }
        }

        boolean spare =
                self.preparesSpare() || self.usesSpare() || peers.stream().anyMatch(peer -> peer.spareKey() != null);
        return new DesiredWireGuardState(
                self.addresses(),
                routes.routedPrefixes(),
                context.mtu(),
                slotKey(self, keys, InterfaceSlot.MAIN),
                spare ? slotKey(self, keys, InterfaceSlot.SPARE) : null,
                peers);
    }

    public static ForwardingConfigurator.Config forwarding(Netmap netmap, Member self) {
        boolean isHub = (netmap.isHubAndSpoke() && HubSelector.canForward(self)) || self.isGateway();
        return new ForwardingConfigurator.Config(
                isHub, netmap.pools(), self.subnetRoutes(), netmap.subnetsOfOthers(self));
    }

    public static boolean isExitNode(Member member) {
        return member.subnetRoutes().stream().anyMatch(network -> network.length() == 0);
    }

    /** Returns the private key and listen port for one of this node's two WireGuard interfaces. */
    private static InterfaceKeyAndPort slotKey(Member self, WireGuardKeys keys, InterfaceSlot slot) {
        // The phase that installs a new key starts once all online nodes have left the interface.
        KeyRotationPhase switchPhase =
                slot == InterfaceSlot.MAIN ? KeyRotationPhase.MOVE_BACK : KeyRotationPhase.REKEY_SPARE;
        return new InterfaceKeyAndPort(
                KeySelector.key(self, keys, slot), self.endpoints().port(slot), KeySelector.phase(self) == switchPhase);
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
        return KeySelector.key(self, keys, slot).publicKey().equals(pair.ownKey()) ? pskLookup.apply(pair) : null;
    }

    private static DesiredPeer peer(
            Member self,
            Member member,
            PeerPath path,
            Set<Prefix> allowed,
            Function<InterfaceSlot, @Nullable PresharedKey> psk) {
        boolean onSpare = path.migrates() && (self.isOnSpare() || member.isOnSpare());
        return new DesiredPeer(
                member.id().text(),
                allowed,
                member.keys().main(),
                path.spare() == null ? null : member.keys().spare(),
                onSpare ? ObservedWireGuardState.SPARE : ObservedWireGuardState.MAIN,
                path.main(),
                path.spare(),
                path.keepaliveSeconds(),
                psk.apply(InterfaceSlot.MAIN),
                psk.apply(InterfaceSlot.SPARE),
                !member.endpoints().isFixed(),
                path.mtu(),
                ipv6Mtu(self, path.mtu()));
    }

    /** The hosts for which a node forwards would ignore a Packet Too Big message below the minimum (RFC 8201 section 4). */
    private static int ipv6Mtu(Member self, int pathMtu) {
        boolean forwards =
                self.isHub() || self.isGateway() || !self.subnetRoutes().isEmpty();
        return forwards && pathMtu > 0 ? Math.max(pathMtu, MeshSettings.MIN_MTU) : pathMtu;
    }
}
