package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint at which a node may be reachable (RFC 8445 section 5.1.1).
 *
 * @param spare the endpoint of its standby interface for key rotation, or null if its NAT port is unknown
 */
public record EndpointCandidate(Endpoint main, @Nullable Endpoint spare) {
    /** The maximum number of endpoints to try for one node. Any more would be tried too late to be useful. */
    private static final int MAX_CANDIDATES = 4;

    /** The first byte of 2000::/3, the allocated global unicast range (RFC 4291 section 2.4). */
    private static final int GLOBAL_UNICAST_PREFIX = 0x20;

    private static final int GLOBAL_UNICAST_MASK = 0xe0;

    private static EndpointCandidate host(Member other, Address address) {
        return new EndpointCandidate(
                new Endpoint(address, other.endpoints().port(InterfaceSlot.MAIN)),
                new Endpoint(address, other.endpoints().port(InterfaceSlot.SPARE)));
    }

    /** Returns whether a node is presumed unable to accept inbound handshakes. */
    static boolean isBehindNat(Member member) {
        return member.endpoints().isBehindNat();
    }

    /** Returns whether both nodes are behind the same NAT. If so, they are probably on the same LAN. */
    static boolean shareNat(Member self, Member other) {
        NodeEndpoints.ReflexiveCandidate ours = self.endpoints().reflexive();
        NodeEndpoints.ReflexiveCandidate theirs = other.endpoints().reflexive();
        return ours != null
                && theirs != null
                && ours.endpoint().address().equals(theirs.endpoint().address());
    }

    /**
     * Returns whether NAT hole punching between two nodes can succeed. It cannot if both NATs use endpoint-dependent
     * mapping.
     */
    static boolean canHolePunch(Member self, Member other) {
        NodeEndpoints.ReflexiveCandidate ours = self.endpoints().reflexive();
        NodeEndpoints.ReflexiveCandidate theirs = other.endpoints().reflexive();
        return ours == null || theirs == null || ours.endpointIndependent() || theirs.endpointIndependent();
    }

    /**
     * Returns the candidate endpoints for reaching another node. They are in RFC 8445 priority order: host addresses
     * before reflexive ones. Private addresses behind a different NAT are omitted, because locally they would belong to
     * another host.
     *
     * @param isOverlay matches overlay addresses, which would route the tunnel through itself
     */
    public static List<EndpointCandidate> of(Member self, Member other, Predicate<Address> isOverlay) {
        List<EndpointCandidate> candidates = new ArrayList<>();
        boolean differentNats = isBehindNat(self) && isBehindNat(other) && !shareNat(self, other);
        for (Address address : other.endpoints().addresses()) {
            if (isRemoteUnicast(address, isOverlay)
                    && supportsFamily(self, address)
                    && (!differentNats || (isGlobalV6(address) && hasGlobalV6(self)))) {
                candidates.add(host(other, address));
            }
        }
        NodeEndpoints.ReflexiveCandidate reflexive = other.endpoints().reflexive();
        if (reflexive != null
                && isRemoteUnicast(reflexive.endpoint().address(), isOverlay)
                && canHolePunch(self, other)) {
            candidates.add(new EndpointCandidate(reflexive.endpoint(), null));
        }
        return candidates.stream().limit(MAX_CANDIDATES).toList();
    }

    /** Returns the candidate endpoints for reaching another node, without the overlay addresses of the netmap. */
    public static List<EndpointCandidate> of(Netmap netmap, Member self, Member other) {
        return of(self, other, address -> isOverlayAddress(netmap, address));
    }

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
                .filter(endpoint -> isRemoteUnicast(endpoint.address(), address -> isOverlayAddress(netmap, address)))
                .toList();
    }

    /** Returns the endpoint at which another node should accept a handshake without hole punching, if it has one. */
    public static Optional<Endpoint> unassisted(Netmap netmap, Member self, Member other, InterfaceSlot slot) {
        return isBehindNat(other) && !shareNat(self, other)
                ? Optional.empty()
                : of(netmap, self, other).stream().findFirst().map(candidate -> candidate.on(slot));
    }

    /** Returns whether an address is a node's overlay address. With hubs, any address in a pool counts. */
    private static boolean isOverlayAddress(Netmap netmap, Address address) {
        return netmap.isHubAndSpoke()
                ? netmap.pools().stream().anyMatch(pool -> pool.contains(address))
                : netmap.isOverlayAddress(address);
    }

    /**
     * Returns whether an address can be a peer's endpoint. Loopback, wildcard, multicast and overlay addresses cannot.
     */
    private static boolean isRemoteUnicast(Address address, Predicate<Address> isOverlay) {
        InetAddress host = address.toInetAddress();
        return !host.isLoopbackAddress()
                && !host.isAnyLocalAddress()
                && !host.isMulticastAddress()
                && !isOverlay.test(address);
    }

    /** Returns whether this node supports the given address's IP family. True if the node's addresses are unknown. */
    private static boolean supportsFamily(Member self, Address address) {
        List<Address> localAddresses = self.endpoints().addresses();
        return localAddresses.isEmpty() || localAddresses.stream().anyMatch(local -> local.isV4() == address.isV4());
    }

    private static boolean hasGlobalV6(Member member) {
        return member.endpoints().addresses().stream().anyMatch(EndpointCandidate::isGlobalV6);
    }

    private static boolean isGlobalV6(Address address) {
        return !address.isV4()
                && (address.toInetAddress().getAddress()[0] & GLOBAL_UNICAST_MASK) == GLOBAL_UNICAST_PREFIX;
    }

    public @Nullable Endpoint on(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? main : spare;
    }
}
