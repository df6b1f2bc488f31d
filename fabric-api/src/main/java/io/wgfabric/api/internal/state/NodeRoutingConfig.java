package io.wgfabric.api.internal.state;

import io.soabase.recordbuilder.core.RecordBuilder;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's settings for forwarding traffic. They cover its roles as hub, subnet router, gateway and replica of a
 * service. Immutable.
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
 * @param services the services whose names currently resolve to the node, sorted
 */
@RecordBuilder
public record NodeRoutingConfig(
        @Nullable Boolean hub,
        List<Prefix> advertised,
        List<Prefix> approved,
        List<Prefix> standby,
        @Nullable NodeId gateway,
        boolean bypassed,
        @Nullable DeviceTunnelOptions tunnel,
        @Nullable List<NodeName> services)
        implements NodeRoutingConfigBuilder.With {
    /** The default routing configuration. It has no routes and no explicit hub setting. */
    public static final NodeRoutingConfig NONE =
            new NodeRoutingConfig(null, List.of(), List.of(), List.of(), null, false, null, null);

    public NodeRoutingConfig {
        advertised = List.copyOf(advertised);
        approved = List.copyOf(approved);
        // An empty list is omitted from the JSON.
        services = services == null || services.isEmpty()
                ? null
                : services.stream().distinct().sorted().toList();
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
        return withStandby(standbyRoutes);
    }

    /** Returns a copy with the given advertised routes. Routes that are no longer advertised lose their approval. */
    @Override
    public NodeRoutingConfig withAdvertised(List<Prefix> routes) {
        return with().advertised(routes)
                .approved(approved.stream().filter(routes::contains).toList())
                .build();
    }

    @Override
    public List<NodeName> services() {
        return services == null ? List.of() : services;
    }
}
