package io.wgfabric.agent.internal.underlay;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.system.WireGuardPorts;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the WireGuard endpoints that this node advertises. These are its local addresses and the reflexive (NAT)
 * endpoint that the relays observe. Performs no I/O; not thread-safe.
 */
public final class EndpointDiscovery {

    private final Predicate<Address> isHostAddress;
    private List<Endpoint> relayObservations = List.of();
    private @Nullable NodeEndpoints candidate;

    /** @param isHostAddress matches all addresses of this host, including those that it does not advertise */
    public EndpointDiscovery(Predicate<Address> isHostAddress) {
        this.isHostAddress = isHostAddress;
    }

    /** Sets this node's endpoint as each relay sees it. Two of them reveal the NAT type (RFC 5780). */
    public void setRelayObservations(List<Endpoint> endpoints) {
        relayObservations = List.copyOf(endpoints);
    }

    /**
     * Returns this node's endpoints if they differ from the published endpoints.
     *
     * @param detectNat whether to detect a NAT; false if the operator configured the advertised address
     * @return empty if nothing changed or the change was seen only once, which suppresses flapping
     */
    public Optional<NodeEndpoints> pollUpdate(
            List<Address> localAddresses, WireGuardPorts ports, boolean detectNat, NodeEndpoints published) {
        NodeEndpoints.ReflexiveCandidate reflexive =
                detectNat ? reflexive(localAddresses, published.reflexive()) : null;
        // With a multipath route, each lookup may put another source address first.
        List<Address> addresses = Set.copyOf(localAddresses).equals(Set.copyOf(published.addresses()))
                ? published.addresses()
                : localAddresses;
        NodeEndpoints current = new NodeEndpoints(addresses, ports.main(), ports.spare(), reflexive);
        boolean confirmed = current.equals(candidate);
        candidate = current;
        return confirmed && !current.equals(published) ? Optional.of(current) : Optional.empty();
    }

    /**
     * Returns whether an endpoint change is waiting to be published. If nothing else changes, the next {@link
     * #pollUpdate} returns it.
     */
    public boolean hasPendingUpdate(NodeEndpoints published) {
        return candidate != null && !candidate.equals(published);
    }

    private NodeEndpoints.@Nullable ReflexiveCandidate reflexive(
            List<Address> localAddresses, NodeEndpoints.@Nullable ReflexiveCandidate published) {
        if (relayObservations.isEmpty()) {
            return published;
        }
        List<Endpoint> external = relayObservations.stream()
                .filter(observed ->
                        !localAddresses.contains(observed.address()) && !isHostAddress.test(observed.address()))
                .toList();
        if (external.isEmpty()) {
            return null;
        }
        boolean independent = external.stream().distinct().count() == 1;
        if (published != null
                && external.contains(published.endpoint())
                && (independent == published.endpointIndependent() || external.size() == 1)) {
            // A manager that comes or goes must not change the netmap of all nodes.
            return published;
        }
        return new NodeEndpoints.ReflexiveCandidate(external.get(0), independent);
    }
}
