package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.SubnetRouteFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A WireGuard peer of a node that does not probe its paths. It has the allowed IPs with which an agent starts, so an
 * agent at the other end of the tunnel accepts its packets.
 *
 * @param endpoint the peer's best endpoint; null if only the peer can open the connection
 * @param keepaliveSeconds 0 to disable keepalives
 */
public record StaticPeer(
        Member member, List<Prefix> allowedIps, @Nullable Endpoint endpoint, int keepaliveSeconds) {

    /** Returns the WireGuard peers of a node, sorted by ID. Nodes that it reaches through a hub are not among them. */
    public static List<StaticPeer> allOf(Netmap netmap, Member self) {
        NodeId hub = hubOf(netmap, self).orElse(null);
        Map<NodeId, PeerPath> paths = paths(netmap, self);
        List<Prefix> excluded = self.isHub() ? List.of() : SubnetRouteFilter.unusableRoutes(netmap, self);
        Map<NodeId, Set<Prefix>> allowedIps =
                new RoutePlan(netmap, self, paths, hub, excluded, null).allowedIpsByPeer();
        List<StaticPeer> peers = new ArrayList<>();
        for (Member peer : netmap.agents()) {
            if (paths.get(peer.id()) instanceof PeerPath.Direct direct) {
                EndpointCandidate candidate = direct.candidate();
                peers.add(new StaticPeer(
                        peer,
                        List.copyOf(allowedIps.getOrDefault(peer.id(), Set.of())),
                        candidate == null ? null : candidate.main(),
                        direct.keepaliveSeconds()));
            }
        }
        return peers;
    }

    /** Returns the hub of a spoke, assuming that all hubs work. Empty for other nodes. */
    public static Optional<NodeId> hubOf(Netmap netmap, Member self) {
        return netmap.isSpoke(self) ? new HubSelector(netmap).hubFor(self.id(), hub -> true) : Optional.empty();
    }

    /** Returns the path to each node that a node can reach, assuming that all paths work. */
    public static Map<NodeId, PeerPath> paths(Netmap netmap, Member self) {
        HubSelector hubs = new HubSelector(netmap);
        NodeId hub = hubOf(netmap, self).orElse(null);
        Map<NodeId, PeerPath> paths = new HashMap<>();
        for (Member peer : netmap.agents()) {
            if (peer.id().equals(self.id())) {
                continue;
            }
            if (!netmap.isSpoke(self) || peer.isHub()) {
                paths.put(peer.id(), path(netmap, self, peer, hubs));
            } else if (hub != null) {
                paths.put(peer.id(), new PeerPath.ViaHub(hub, null));
            }
        }
        return paths;
    }

    /**
     * Selects the path to one peer. Unlike an agent, both ends get an endpoint: either may restart and lose its
     * session, and nothing would prompt the other for a new handshake.
     */
    private static PeerPath path(Netmap netmap, Member self, Member peer, HubSelector hubs) {
        Optional<NodeId> via = Reachability.isDirectlyReachable(self, peer)
                ? Optional.empty()
                : hubs.hubBetween(self.id(), peer.id(), any -> true);
        if (via.isPresent()) {
            return new PeerPath.ViaHub(via.get(), null);
        }
        List<EndpointCandidate> candidates = EndpointCandidate.of(netmap, self, peer);
        boolean initiator = Reachability.initiates(self, peer);
        boolean keepsAlive = initiator || EndpointCandidate.isBehindNat(self);
        return new PeerPath.Direct(
                candidates.isEmpty() ? null : candidates.get(0),
                initiator,
                keepsAlive ? Reachability.KEEPALIVE_SECONDS : 0);
    }
}
