package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The destinations that a node sends to each WireGuard peer, given the path to every other node.
 *
 * @param hub the hub that forwards this node's traffic; null unless it is a spoke with a hub
 * @param excluded the ranges whose subnet routes are ignored, such as directly attached subnets
 * @param exit the selected exit node, or null
 */
public record RoutePlan(
        Netmap netmap,
        Member self,
        Map<NodeId, PeerPath> paths,
        @Nullable NodeId hub,
        Collection<Prefix> excluded,
        @Nullable NodeId exit) {

    /**
     * Returns the WireGuard allowed IPs of each peer. These are its own addresses and subnet routes if it is direct,
     * plus those of the nodes and devices that it forwards for. A spoke's hub also gets the pools and the subnet routes
     * of other spokes.
     */
    public Map<NodeId, Set<Prefix>> allowedIpsByPeer() {
        Map<NodeId, Set<Prefix>> allowedIps = new HashMap<>();
        if (hub != null) {
            Set<Prefix> prefixes = allowedIps.computeIfAbsent(hub, id -> new TreeSet<>());
            prefixes.addAll(netmap.pools());
            prefixes.addAll(routesViaHub());
        }
        for (Member member : netmap.members()) {
            PeerPath path = paths.get(member.id());
            if (path == null) {
                continue;
            }
            NodeId nextHop = path instanceof PeerPath.ViaHub viaHub ? viaHub.hub() : member.id();
            Set<Prefix> prefixes = allowedIps.computeIfAbsent(nextHop, id -> new TreeSet<>());
            prefixes.addAll(routesVia(member, path));
            if (hub == null || member.isHub()) {
                member.addresses().forEach(address -> prefixes.add(address.toPrefix()));
            }
        }
        for (Member device : netmap.devices()) {
            NodeId gateway = device.gateway();
            PeerPath path = gateway == null ? null : paths.get(gateway);
            if (path != null) {
                Set<Prefix> prefixes = allowedIps.computeIfAbsent(
                        path instanceof PeerPath.ViaHub viaHub ? viaHub.hub() : gateway, id -> new TreeSet<>());
                device.addresses().forEach(address -> prefixes.add(address.toPrefix()));
                prefixes.addAll(withoutExcluded(device.subnetRoutes()));
            }
        }
        return allowedIps;
    }

    /** Returns the prefixes to route into the tunnel: the pools and the subnet routes of other nodes. */
    public List<Prefix> routedPrefixes() {
        List<Prefix> routed = new ArrayList<>(netmap.pools());
        routed.addAll(routesViaHub());
        netmap.devices().stream()
                .filter(device -> !self.id().equals(device.gateway()))
                .forEach(device -> routed.addAll(withoutExcluded(device.subnetRoutes())));
        for (Member member : netmap.members()) {
            PeerPath path = paths.get(member.id());
            if (path != null) {
                routed.addAll(routesVia(member, path));
            }
        }
        return routed;
    }

    /**
     * Returns the subnet routes that are reached through a node. Only the selected exit node gets the default route,
     * and not through a hub, which has its own.
     */
    private List<Prefix> routesVia(Member member, PeerPath path) {
        boolean useAsExit = member.id().equals(exit) && !(path instanceof PeerPath.ViaHub);
        return member.subnetRoutes().stream()
                .filter(route -> route.length() == 0 ? useAsExit : !isExcluded(route))
                .toList();
    }

    /** Returns the subnet routes that this node reaches through its hub. They belong to other spokes. */
    private List<Prefix> routesViaHub() {
        return netmap.routesViaHubs().stream()
                .filter(route -> !self.subnetRoutes().contains(route) && !isExcluded(route))
                .toList();
    }

    private List<Prefix> withoutExcluded(List<Prefix> networks) {
        return networks.stream().filter(network -> !isExcluded(network)).toList();
    }

    private boolean isExcluded(Prefix route) {
        return excluded.stream().anyMatch(subnet -> subnet.contains(route));
    }
}
