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
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The destinations that a node sends to each WireGuard peer. They follow from the signed netmap, and never from
 * whether another node is online.
 *
 * @param hub the hub that forwards this node's traffic; null unless it is a spoke with a hub
 * @param excluded the ranges whose subnet routes are ignored, such as directly attached subnets
 * @param exit the selected exit node, or null
 */
public record RoutePlan(
        Netmap netmap,
        Member self,

        @Nullable NodeId hub,
        Collection<Prefix> excluded,
        @Nullable NodeId exit) {

    /**
     * Returns the WireGuard allowed IPs of each peer. These are its own addresses and subnet routes, plus those of
     * the devices whose gateway it is. A spoke's hub also gets the pools and the subnet routes of other spokes.
     */
    public Map<NodeId, Set<Prefix>> allowedIpsByPeer() {
        Map<NodeId, Set<Prefix>> allowedIps = new HashMap<>();
        if (hub != null) {
            Set<Prefix> prefixes = allowedIps.computeIfAbsent(hub, id -> new TreeSet<>());
            prefixes.addAll(netmap.pools());
            prefixes.addAll(routesViaHub());
        }
        for (Member member : netmap.agents()) {
            nextHop(member).ifPresent(peer -> {
                Set<Prefix> prefixes = allowedIps.computeIfAbsent(peer, id -> new TreeSet<>());
                prefixes.addAll(routesVia(member));
                if (peer.equals(member.id())) {
                    member.addresses().forEach(address -> prefixes.add(address.toPrefix()));
                }
            });
        }
        Map<NodeId, Optional<NodeId>> gatewayHops = new HashMap<>();
        for (Member device : netmap.devices()) {
            Optional.ofNullable(device.gateway())
                    .flatMap(gateway -> gatewayHops.computeIfAbsent(
                            gateway, id -> netmap.member(id).flatMap(this::nextHop)))
                    .ifPresent(peer -> {
                        Set<Prefix> prefixes = allowedIps.computeIfAbsent(peer, id -> new TreeSet<>());
                        device.addresses().forEach(address -> prefixes.add(address.toPrefix()));
                        prefixes.addAll(withoutExcluded(device.subnetRoutes()));
                    });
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
        netmap.agents().stream()
                .filter(member -> nextHop(member).isPresent())
                .forEach(member -> routed.addAll(routesVia(member)));
        return routed;
    }

    /** Returns the WireGuard peer that leads to a node. Empty for this node itself, and between spokes without a hub. */
    private Optional<NodeId> nextHop(Member member) {
        if (member.id().equals(self.id())) {
            return Optional.empty();
        }
        return Optional.ofNullable(netmap.hasTunnel(self, member) ? member.id() : hub);
    }

    /**
     * Returns the subnet routes that are reached through a node. Only the selected exit node gets the default route,
     * and not through a hub, which has its own.
     */
    private List<Prefix> routesVia(Member member) {
        boolean useAsExit = member.id().equals(exit) && netmap.hasTunnel(self, member);
        return member.subnetRoutes().stream()
                .filter(route -> route.length() == 0 ? useAsExit : !isExcluded(route))
                .toList();
    }

    /** Returns the subnet routes of nodes that the netmap omits. Without a hub, WireGuard drops the packets to them. */
    private List<Prefix> routesViaHub() {
        return netmap.routesOfUnlistedNodes().stream()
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
