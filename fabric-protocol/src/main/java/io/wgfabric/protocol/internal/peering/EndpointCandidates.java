package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Derives the endpoints at which one node may reach another (RFC 8445 section 5.1.1). */
public final class EndpointCandidates {
    private EndpointCandidates() {}

    /**
     * Returns all endpoints at which connectivity checks might reach another node. Checks are authenticated, so this
     * includes private addresses behind another NAT, which may be routable after all.
     */
    public static List<Endpoint> toCheck(Netmap netmap, Member self, Member other, InterfaceSlot slot) {
        NodeEndpoints endpoints = other.endpoints();
        Stream<Endpoint> hosts = endpoints.addresses().stream()
                .filter(address -> supportsFamily(self, address))
                .map(address -> new Endpoint(address, endpoints.port(slot)));
        // The NAT port of the spare interface is unknown, but most NATs preserve ports.
        Stream<Endpoint> reflexive = Stream.ofNullable(endpoints.reflexive())
                .map(NodeEndpoints.ReflexiveCandidate::endpoint)
                .map(main -> slot == InterfaceSlot.MAIN ? main : new Endpoint(main.address(), endpoints.sparePort()));
        return Stream.concat(hosts, reflexive)
                .filter(endpoint -> isRemoteUnicast(netmap, endpoint.address()))
                .toList();
    }

    /** Returns the endpoint at which another node should accept a handshake without hole punching, if it has one. */
    public static Optional<Endpoint> unassisted(Netmap netmap, Member self, Member other, InterfaceSlot slot) {
        return other.endpoints().isBehindNat() && !shareNat(self, other)
                ? Optional.empty()
                : toCheck(netmap, self, other, slot).stream().findFirst();
    }

    /** Returns the public endpoint that another node's NAT has assigned to its main interface, if it has one. */
    static Optional<Endpoint> reflexive(Netmap netmap, Member other) {
        return Optional.ofNullable(other.endpoints().reflexive())
                .map(NodeEndpoints.ReflexiveCandidate::endpoint)
                .filter(endpoint -> isRemoteUnicast(netmap, endpoint.address()));
    }

    /** Returns whether both nodes are behind the same NAT. If so, they are probably on the same LAN. */
    private static boolean shareNat(Member self, Member other) {
        NodeEndpoints.ReflexiveCandidate ours = self.endpoints().reflexive();
        NodeEndpoints.ReflexiveCandidate theirs = other.endpoints().reflexive();
        return ours != null
                && theirs != null
                && ours.endpoint().address().equals(theirs.endpoint().address());
    }

    /** Returns whether this node supports the given address's IP family. True if the node's addresses are unknown. */
    private static boolean supportsFamily(Member self, Address address) {
        List<Address> localAddresses = self.endpoints().addresses();
        return localAddresses.isEmpty() || localAddresses.stream().anyMatch(local -> local.isV4() == address.isV4());
    }

    /**
     * Returns whether an address can be a peer's endpoint. Loopback, wildcard, multicast and overlay addresses cannot.
     */
    private static boolean isRemoteUnicast(Netmap netmap, Address address) {
        InetAddress host = address.toInetAddress();
        return !host.isLoopbackAddress()
                && !host.isAnyLocalAddress()
                && !host.isMulticastAddress()
                && !isOverlayAddress(netmap, address);
    }

    /** Returns whether an address is a node's overlay address. With hubs, any address in a pool counts. */
    private static boolean isOverlayAddress(Netmap netmap, Address address) {
        return netmap.isHubAndSpoke()
                ? netmap.pools().stream().anyMatch(pool -> pool.contains(address))
                : netmap.isOverlayAddress(address);
    }
}
