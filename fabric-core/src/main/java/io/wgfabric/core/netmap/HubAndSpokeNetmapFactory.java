package io.wgfabric.core.netmap;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.Topology;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.access.PacketFilterCompiler;
import io.wgfabric.core.access.TrafficEndpoint;
import io.wgfabric.core.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds per-spoke netmaps for one state of a hub-and-spoke cluster. A spoke's netmap lists only the hubs, managers,
 * devices and the spoke itself, so changes to other spokes do not affect it and building it does not scan them. In a
 * full mesh, all nodes share one netmap. Immutable.
 */
public final class HubAndSpokeNetmapFactory {
    private final FabricView view;

    private final Netmap header;

    /** The members in every spoke's netmap, sorted by ID. */
    private final List<Member> visibleMembers = new ArrayList<>();

    /** The spokes' subnet routes, without default routes: using an exit node requires a direct tunnel. */
    private final List<Prefix> routes;

    private final Set<String> policyTags;

    private final @Nullable PacketFilterCompiler filters;

    private HubAndSpokeNetmapFactory(Cluster cluster, FabricView view) {
        this.view = view;
        header = Netmap.of(cluster, view, List.of());
        policyTags = Netmap.policyTags(cluster);
        List<AccessRule> rules = header.rules();
        Stream<TrafficEndpoint> active =
                view.nodes().stream().filter(Node::isActive).map(TrafficEndpoint::of);
        filters = rules == null ? null : new PacketFilterCompiler(rules, active.toList(), cluster.pools());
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

    /** Creates a factory for the state of a bootstrapped cluster. */
    public static HubAndSpokeNetmapFactory of(FabricView view) {
        return new HubAndSpokeNetmapFactory(view.cluster().orElseThrow(), view);
    }

    /** Returns whether a node has tunnels only to hubs (is a spoke), and therefore gets its own netmap. */
    public static boolean isSpoke(FabricView view, NodeId node) {
        return isHubAndSpoke(view)
                && view.node(node)
                        .filter(member -> member.isActive() && !isVisibleToSpokes(member))
                        .isPresent();
    }

    /** Returns whether a change to one node affects another node's netmap. */
    public static boolean affects(FabricView view, Node changed, Node other) {
        return changed.id().equals(other.id())
                || !isHubAndSpoke(view)
                || isVisibleToSpokes(changed)
                || isVisibleToSpokes(other);
    }

    private static boolean isHubAndSpoke(FabricView view) {
        return view.cluster()
                .map(Cluster::meshSettings)
                .filter(mesh -> mesh.topology() == Topology.HUB)
                .isPresent();
    }

    /** Returns whether spokes see a node. They see devices in order to know which gateway their packets come from. */
    private static boolean isVisibleToSpokes(Node node) {
        return node.isHub() || node.isManager() || node.isDevice();
    }

    public StateVersion stateVersion() {
        return header.stateVersion();
    }

    /** Returns a node's netmap: its own if it has tunnels only to hubs, otherwise the one that all nodes share. */
    public Netmap of(NodeId node) {
        if (!isSpoke(view, node)) {
            return Netmap.of(view).orElseThrow();
        }
        List<Member> members = new ArrayList<>(visibleMembers);
        Node self = view.node(node).orElseThrow();
        members.add(Member.of(self, policyTags));
        members.sort(Comparator.comparing(Member::id));
        List<FilterRule> filter = filters == null
                ? null
                : filters.compile(TrafficEndpoint.of(self), self.routing().activeRoutes());
        return header.with(header.revision(), members, new Netmap.SpokeConfig(node, routes, filter));
    }
}
