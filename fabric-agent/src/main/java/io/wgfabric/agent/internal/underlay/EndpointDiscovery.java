package io.wgfabric.agent.internal.underlay;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.protocol.internal.system.WireGuardPorts;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the WireGuard endpoints that this node advertises. These are its local addresses and the reflexive (NAT)
 * endpoint that managers observe. Performs no I/O; not thread-safe.
 */
public final class EndpointDiscovery {
    /** The number of managers to ask for this node's public endpoint. Two reveal the NAT type (RFC 5780). */
    private static final int MAX_OBSERVATIONS = 2;

    private final Map<String, Endpoint> observations = new TreeMap<>();
    private List<Endpoint> relayObservations = List.of();
    private @Nullable NodeEndpoints candidate;
    private int cursor;

    /** Records this node's endpoint as seen by a manager. A null endpoint is ignored. */
    public void observe(String manager, @Nullable Endpoint endpoint) {
        if (endpoint == null || endpoint.equals(observations.get(manager))) {
            return;
        }
        if (observations.containsKey(manager) || observations.size() == MAX_OBSERVATIONS) {
            // The endpoint has changed, so the other managers' observations are stale.
            observations.clear();
        }
        observations.put(manager, endpoint);
    }

    /** Sets this node's endpoint as each relay sees it. These are always current, so they replace all others. */
    public void setRelayObservations(List<Endpoint> endpoints) {
        relayObservations = List.copyOf(endpoints);
        if (!endpoints.isEmpty()) {
            observations.clear();
        }
    }

    /** Forgets the endpoints reported by any manager that is not in the given list. */
    public void retain(List<String> managers) {
        observations.keySet().retainAll(managers);
    }

    public boolean hasObservations() {
        return !observations.isEmpty() || !relayObservations.isEmpty();
    }

    /** Returns the next manager to ask for this node's public endpoint. Empty if no more answers are needed. */
    public Optional<String> nextManagerToQuery(List<String> managers, List<Address> localAddresses) {
        boolean behindNat =
                observations.values().stream().anyMatch(observed -> !localAddresses.contains(observed.address()));
        List<String> others = managers.stream()
                .filter(manager -> !observations.containsKey(manager))
                .toList();
        if (!behindNat || observations.size() == MAX_OBSERVATIONS || others.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(others.get(cursor++ % others.size()));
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
        NodeEndpoints current = new NodeEndpoints(localAddresses, ports.main(), ports.spare(), reflexive);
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
        if (!hasObservations()) {
            return published;
        }
        List<Endpoint> external = Stream.concat(relayObservations.stream(), observations.values().stream())
                .filter(observed -> !localAddresses.contains(observed.address()))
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
