package io.wgfabric.agent;

import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.NodeEndpoints;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the endpoints of this node that the others have to know: its addresses, and the endpoint that a NAT gives to
 * its WireGuard port, as managers see it. Pure; one thread uses it.
 */
final class Whereabouts {
    /**
     * The number of views that are compared: enough to detect a NAT that gives each destination another port (RFC 5780
     * section 4.3).
     */
    private static final int VIEWS = 2;

    private final Map<String, Endpoint> views = new TreeMap<>();
    private @Nullable NodeEndpoints candidate;
    private int asked;

    /**
     * Takes the endpoint at which a manager sees this node; null if the manager does not see it now, which changes
     * nothing.
     */
    void seen(String manager, @Nullable Endpoint endpoint) {
        if (endpoint == null || endpoint.equals(views.get(manager))) {
            return;
        }
        if (views.containsKey(manager) || views.size() == VIEWS) {
            // The endpoint has changed, so older views of other managers are of no use any more.
            views.clear();
        }
        views.put(manager, endpoint);
    }

    /** Forgets the views of managers that are none any more. */
    void retain(List<String> managers) {
        views.keySet().retainAll(managers);
    }

    boolean isSeen() {
        return !views.isEmpty();
    }

    /** Returns another manager that should be asked, so that two views can be compared; empty if there is no need. */
    Optional<String> another(List<String> managers, List<Address> own) {
        boolean translated = views.values().stream().anyMatch(view -> !own.contains(view.address()));
        List<String> others =
                managers.stream().filter(each -> !views.containsKey(each)).toList();
        if (!translated || views.size() == VIEWS || others.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(others.get(asked++ % others.size()));
    }

    /**
     * Returns the endpoints to report, if they differ from the known ones.
     *
     * @param own the addresses of this machine
     * @param translated whether a NAT may be in between; not if an operator said where the node is reached
     * @param known what the others were told before
     * @return empty if there is nothing new, or it was found only once yet: what changes all the time is not told
     */
    Optional<NodeEndpoints> news(List<Address> own, boolean translated, NodeEndpoints known) {
        NodeEndpoints.ReflexiveCandidate reflexive = translated ? reflexive(own, known.reflexive()) : null;
        NodeEndpoints now = new NodeEndpoints(own, known.mainPort(), known.sparePort(), reflexive);
        boolean confirmed = now.equals(candidate);
        candidate = now;
        return confirmed && !now.equals(known) ? Optional.of(now) : Optional.empty();
    }

    /** Whether {@link #news} would return endpoints if it were called again and nothing had changed. */
    boolean isUnsettled(NodeEndpoints known) {
        return candidate != null && !candidate.equals(known);
    }

    private NodeEndpoints.@Nullable ReflexiveCandidate reflexive(
            List<Address> own, NodeEndpoints.@Nullable ReflexiveCandidate known) {
        if (views.isEmpty()) {
            return known;
        }
        List<Endpoint> outside = views.values().stream()
                .filter(view -> !own.contains(view.address()))
                .toList();
        if (outside.isEmpty()) {
            return null;
        }
        boolean independent = outside.stream().distinct().count() == 1;
        return new NodeEndpoints.ReflexiveCandidate(outside.get(0), independent);
    }
}
