package io.wgfabric.core.netmap;

import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.StateVersion;
import io.wgfabric.api.Topology;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.access.FlowEndpoint;
import io.wgfabric.core.access.PacketFilterCompiler;
import io.wgfabric.core.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The configurations that the nodes of a hub topology get at one state. A node that is no hub, a spoke, is told of the
 * hubs, the managers and itself alone: what changes with other spokes does not reach it, and what it is told costs no
 * look at them. In a mesh all see the same. Immutable.
 */
public final class NetmapViews {
    private final FabricView view;

    /** The configuration without its members. */
    private final Netmap header;

    /** The members that every spoke is told of, in the order of their ids. */
    private final List<Member> shown = new ArrayList<>();

    /** The networks behind spokes, without the internet: an exit node is one only for nodes that reach it directly. */
    private final List<Prefix> routes;

    private final Set<String> tagged;

    /** The packet filters; null while there is no access policy. */
    private final @Nullable PacketFilterCompiler filters;

    private NetmapViews(Cluster cluster, FabricView view) {
        this.view = view;
        header = Netmap.of(cluster, view, List.of());
        tagged = Netmap.tagged(cluster);
        List<AccessRule> rules = header.rules();
        filters = rules == null
                ? null
                : new PacketFilterCompiler(
                        rules,
                        view.nodes().stream()
                                .filter(Node::isActive)
                                .map(FlowEndpoint::of)
                                .toList(),
                        cluster.pools());
        List<Prefix> behind = new ArrayList<>();
        for (Node node : cluster.gateways() == null ? view.routers() : view.nodes()) {
            if (!node.isActive()) {
                continue;
            }
            if (isShown(node)) {
                shown.add(Member.of(node, tagged));
            } else {
                behind.addAll(node.routing().activeRoutes());
            }
        }
        behind.removeIf(route -> route.length() == 0);
        Collections.sort(behind);
        routes = List.copyOf(behind);
    }

    /** @throws java.util.NoSuchElementException before the cluster was bootstrapped */
    public static NetmapViews of(FabricView view) {
        return new NetmapViews(view.cluster().orElseThrow(), view);
    }

    /** Whether a node is told of itself, hubs and managers alone. */
    public static boolean isSpoke(FabricView view, NodeId node) {
        return isHubbed(view)
                && view.node(node)
                        .filter(each -> each.isActive() && !isShown(each))
                        .isPresent();
    }

    /** Whether a change of one node concerns another one, which is so if that is told of it. */
    public static boolean concerns(FabricView view, Node changed, Node other) {
        return changed.id().equals(other.id()) || !isHubbed(view) || isShown(changed) || isShown(other);
    }

    private static boolean isHubbed(FabricView view) {
        return view.cluster()
                .map(Cluster::meshSettings)
                .filter(mesh -> mesh.topology() == Topology.HUB)
                .isPresent();
    }

    /** Whether spokes are told of a node. They have to know from which gateway the packets of a device come. */
    private static boolean isShown(Node node) {
        return node.isHub() || node.isManager() || node.isDevice();
    }

    public StateVersion edition() {
        return header.edition();
    }

    /** Returns what a node sees, which is what all see if it is no spoke. */
    public Netmap of(NodeId node) {
        if (!isSpoke(view, node)) {
            return Netmap.of(view).orElseThrow();
        }
        List<Member> members = new ArrayList<>(shown);
        Node self = view.node(node).orElseThrow();
        members.add(Member.of(self, tagged));
        members.sort(Comparator.comparing(Member::id));
        List<FilterRule> filter = filters == null
                ? null
                : filters.compile(FlowEndpoint.of(self), self.routing().activeRoutes());
        return header.with(header.revision(), members, new Netmap.Spoke(node, routes, filter));
    }
}
