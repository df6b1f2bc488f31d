package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.protocol.internal.access.FilterRule;
import io.wgfabric.protocol.internal.access.PacketFilterCompiler;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the netmaps for the spoke nodes of a hub-and-spoke cluster. A spoke's netmap lists only the hubs, managers,
 * devices and the spoke itself, so changes to other spokes do not affect it and building it does not scan them. In a
 * full mesh, all nodes share one netmap. Immutable.
 */
public final class HubAndSpokeNetmapFactory {
    private final FabricStateView view;

    private final Netmap header;

    private final List<Member> visibleMembers = new ArrayList<>();

    /** The subnet routes of all spoke nodes. Default routes are omitted, because an exit node needs a direct tunnel. */
    private final List<Prefix> routes;

    private final Set<String> policyTags;

    private final @Nullable PacketFilterCompiler filters;

    /** Null without a policy. */
    private final @Nullable SubnetRouteFilter routeFilter;

    private HubAndSpokeNetmapFactory(Cluster cluster, FabricStateView view) {
        this.view = view;
        header = Netmap.of(cluster, view, List.of());
        policyTags = Netmap.policyTags(cluster);
        List<AccessRule> rules = header.rules();
        Stream<TrafficSourceOrDestination> active =
                view.nodes().stream().filter(Node::isActive).map(TrafficSourceOrDestination::of);
        filters = rules == null ? null : new PacketFilterCompiler(rules, active.toList(), cluster.pools());
        routeFilter = rules == null ? null : new SubnetRouteFilter(rules, cluster.dns());
        List<Prefix> spokeRoutes = new ArrayList<>();
        for (Node node : cluster.gateways() == null ? view.routers() : view.nodes()) {
            if (!node.isActive()) {
                continue;
            }
            if (isVisibleToSpokes(node)) {
                visibleMembers.add(Member.of(node, policyTags));
            } else {
                spokeRoutes.addAll(node.routing().activeRoutes());
            }
        }
        spokeRoutes.removeIf(route -> route.length() == 0);
        Collections.sort(spokeRoutes);
        routes = List.copyOf(spokeRoutes);
    }

    /** Creates a netmap factory from the cluster state. The cluster must have been bootstrapped. */
    public static HubAndSpokeNetmapFactory of(FabricStateView view) {
        return new HubAndSpokeNetmapFactory(view.cluster().orElseThrow(), view);
    }

    /** Returns whether a node is a spoke in a hub-and-spoke network. Each spoke gets its own netmap. */
    public static boolean isSpoke(FabricStateView view, NodeId node) {
        return isHubAndSpoke(view)
                && view.node(node)
                        .filter(member -> member.isActive() && !isVisibleToSpokes(member))
                        .isPresent();
    }

    /** Returns whether a change to node {@code changed} affects the netmap of node {@code other}. */
    public static boolean affects(FabricStateView view, Node changed, Node other) {
        return changed.id().equals(other.id())
                || !isHubAndSpoke(view)
                || isVisibleToSpokes(changed)
                || isVisibleToSpokes(other);
    }

    private static boolean isHubAndSpoke(FabricStateView view) {
        return view.cluster()
                .map(Cluster::meshSettings)
                .filter(mesh -> mesh.topology() == Topology.HUB)
                .isPresent();
    }

    /**
     * Returns whether a node appears in the netmaps of spoke nodes. Devices appear so that spokes know which gateway a
     * device's packets come from.
     */
    private static boolean isVisibleToSpokes(Node node) {
        return node.isHub() || node.isManager() || node.isDevice();
    }

    public StateVersion stateVersion() {
        return header.stateVersion();
    }

    /** Returns the netmap for the given node. Each spoke gets its own; all other nodes get the same one. */
    public Netmap of(NodeId node) {
        if (!isSpoke(view, node)) {
            return Netmap.of(view).orElseThrow();
        }
        List<Member> members = new ArrayList<>(visibleMembers);
        Node self = view.node(node).orElseThrow();
        Member receiver = Member.of(self, policyTags);
        Predicate<Prefix> usable = routeFilter == null ? route -> true : routeFilter.usableBy(List.of(receiver));
        members.replaceAll(member -> member.filterRoutes(usable));
        members.add(receiver);
        members.sort(Comparator.comparing(Member::id));
        List<FilterRule> filter = filters == null
                ? null
                : filters.compile(
                        TrafficSourceOrDestination.of(self), self.routing().activeRoutes());
        List<Prefix> usableRoutes = routes.stream().filter(usable).toList();
        return header.with(header.revision(), members, new Netmap.SpokeConfig(node, usableRoutes, filter));
    }
}
