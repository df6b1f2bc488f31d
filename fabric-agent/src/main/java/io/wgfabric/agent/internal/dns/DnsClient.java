package io.wgfabric.agent.internal.dns;

import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sender of a DNS query, and what it may resolve. The packet filter has verified its address. Immutable.
 *
 * @param member the node or device that has the address; null for other clients
 * @param recursive whether it may resolve names outside the cluster
 */
record DnsClient(Kind kind, Address address, @Nullable Member member, boolean recursive) {
    enum Kind {
        /** A program on this host. */
        HOST,
        /** A container or virtual machine on this host. */
        CONTAINER,
        /** A host in a subnet behind a node or device. */
        SUBNET_HOST,
        /** Another node, or a device. */
        MEMBER
    }

    private record Route(Prefix subnet, Member router) {}

    static DnsClient host(Address address) {
        return new DnsClient(Kind.HOST, address, null, true);
    }

    /** Identifies the sender of a query that arrived at the address {@code to}. Returns null if it is not served. */
    static @Nullable DnsClient identify(DnsServer.DnsConfig config, Address from, Address to) {
        Netmap netmap = config.netmap();
        GatewaySettings gateways = netmap.gateways();
        boolean atGateway = gateways != null && gateways.addresses().contains(to);
        for (Member member : netmap.members()) {
            if (member.addresses().contains(from)) {
                boolean exitClient = longestMatch(config.recursion().exitClients(), from) >= 0;
                boolean atHub = netmap.isHubAndSpoke() && netmap.spoke() == null;
                return atGateway || atHub || exitClient
                        ? new DnsClient(Kind.MEMBER, from, member, member.isDevice() || exitClient)
                        : null;
            }
        }
        Route route = routeTo(netmap, from);
        int routedLength =
                Math.max(route == null ? 0 : route.subnet().length(), longestMatch(netmap.routesViaHubs(), from));
        if (longestMatch(config.recursion().containers(), from) > routedLength) {
            return new DnsClient(Kind.CONTAINER, from, null, true);
        }
        boolean served = route != null
                && (route.router().isDevice()
                        ? atGateway
                        : route.router().addresses().contains(to));
        return served ? new DnsClient(Kind.SUBNET_HOST, from, null, true) : null;
    }

    /** Returns the length of the longest prefix that contains an address, or -1. */
    private static int longestMatch(List<Prefix> prefixes, Address address) {
        return prefixes.stream()
                .filter(prefix -> prefix.contains(address))
                .mapToInt(Prefix::length)
                .max()
                .orElse(-1);
    }

    /** Returns the subnet route to an address. The internet is not a subnet of an exit node. */
    private static @Nullable Route routeTo(Netmap netmap, Address address) {
        return netmap.members().stream()
                .flatMap(router -> router.subnetRoutes().stream().map(subnet -> new Route(subnet, router)))
                .filter(route -> route.subnet().length() > 0 && route.subnet().contains(address))
                .max(Comparator.comparingInt(route -> route.subnet().length()))
                .orElse(null);
    }

    /** Returns the host for which this client claims to ask if it is that host's router, and otherwise this client. */
    DnsClient onBehalfOf(Address host, Netmap netmap) {
        Route route = routeTo(netmap, host);
        return route != null && route.router().equals(member) && !netmap.isOverlayAddress(host)
                ? new DnsClient(Kind.SUBNET_HOST, host, null, recursive)
                : this;
    }

    /** Returns whether the access policy counts the client as this node. */
    boolean isLocal() {
        return kind == Kind.HOST || kind == Kind.CONTAINER;
    }

    /** Returns whether the client may resolve a node. Only local clients see nodes that they cannot reach. */
    boolean sees(Member node, Netmap netmap) {
        return isLocal()
                || node.equals(member)
                || netmap.allowsAnyPort(
                        member == null ? TrafficSourceOrDestination.of(address.toPrefix()) : member.flowEndpoint(),
                        node);
    }
}
