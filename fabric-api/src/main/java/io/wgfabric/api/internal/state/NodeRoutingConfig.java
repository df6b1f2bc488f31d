package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's settings for forwarding traffic. They cover its roles as hub, subnet router and gateway. Immutable.
 *
 * @param hub whether the node forwards traffic between nodes that have no tunnel to each other; null for the default, which is
 *     true for a manager and false for a peer
 * @param advertised the subnet routes that the node advertises, at most {@link ClusterLimits#MAX_ROUTES}; advertising a
 *     cluster pool signals that it is willing to be a hub
 * @param approved the advertised routes that an operator has approved
 * @param standby the approved routes for which another router of the same site is currently active
 * @param gateway for a device, its current gateway; for a gateway, its own ID; otherwise null
 * @param bypassed whether spokes avoid this hub because its agent is unresponsive
 * @param tunnel the options of an imported device; null for the defaults
 */
public record NodeRoutingConfig(
        @Nullable Boolean hub,
        List<Prefix> advertised,
        List<Prefix> approved,
        List<Prefix> standby,
        @Nullable NodeId gateway,
        boolean bypassed,
        @Nullable DeviceTunnelOptions tunnel) {
    /** The default routing configuration. It has no routes and no explicit hub setting. */
    public static final NodeRoutingConfig NONE =
            new NodeRoutingConfig(null, List.of(), List.of(), List.of(), null, false, null);

    public NodeRoutingConfig {
        advertised = List.copyOf(advertised);
        approved = List.copyOf(approved);
        standby = approved.stream().filter(standby::contains).toList();
        if (advertised.size() > ClusterLimits.MAX_ROUTES || approved.size() > ClusterLimits.MAX_ROUTES) {
            throw new IllegalArgumentException(
                    "a node can have at most " + ClusterLimits.MAX_ROUTES + " subnet routes");
        }
    }

    /** Returns the approved routes for which this node is the active router. */
    public List<Prefix> activeRoutes() {
        return approved.stream().filter(route -> !standby.contains(route)).toList();
    }

    /** Returns a copy that makes this node the active or standby router for a subnet. */
    public NodeRoutingConfig withActiveRoute(Prefix route, boolean active) {
        List<Prefix> activeBefore = activeRoutes();
        List<Prefix> standbyRoutes = approved.stream()
                .filter(candidate -> candidate.equals(route) ? !active : !activeBefore.contains(candidate))
                .toList();
        return new NodeRoutingConfig(hub, advertised, approved, standbyRoutes, gateway, bypassed, tunnel);
    }

    public NodeRoutingConfig withGateway(@Nullable NodeId node) {
        return new NodeRoutingConfig(hub, advertised, approved, standby, node, bypassed, tunnel);
    }

    public NodeRoutingConfig withTunnel(@Nullable DeviceTunnelOptions options) {
        return new NodeRoutingConfig(hub, advertised, approved, standby, gateway, bypassed, options);
    }

    public NodeRoutingConfig withBypassed(boolean newBypassed) {
        return new NodeRoutingConfig(hub, advertised, approved, standby, gateway, newBypassed, tunnel);
    }

    public NodeRoutingConfig withHub(boolean newHub) {
        return new NodeRoutingConfig(newHub, advertised, approved, standby, gateway, bypassed, tunnel);
    }

    /** Returns a copy with the given advertised routes. Routes that are no longer advertised lose their approval. */
    public NodeRoutingConfig withAdvertised(List<Prefix> routes) {
        return new NodeRoutingConfig(
                hub, routes, approved.stream().filter(routes::contains).toList(), standby, gateway, bypassed, tunnel);
    }

    public NodeRoutingConfig withApproved(List<Prefix> routes) {
        return new NodeRoutingConfig(hub, advertised, routes, standby, gateway, bypassed, tunnel);
    }
}
