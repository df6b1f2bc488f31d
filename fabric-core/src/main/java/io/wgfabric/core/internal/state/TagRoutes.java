package io.wgfabric.core.internal.state;

import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.stream.Stream;

/** Tells which of the approved routes of a node follow from its tags. */
public final class TagRoutes {
    private TagRoutes() {}

    /** Returns the node with only those approved routes that none of its tags approves. */
    static Node withoutRoutesOfTags(StateTransaction tx, Node node) {
        List<Prefix> own = node.routing().approved().stream()
                .filter(route -> approvingTags(tx, node, route).findAny().isEmpty())
                .toList();
        return node.withRouting(node.routing().withApproved(own));
    }

    /** Returns the tags of a node for which the route is approved. */
    public static Stream<String> approvingTags(StateTransaction tx, Node node, Prefix route) {
        return approvingTags(tx.requireCluster(), tx.access, node, route);
    }

    /** A device has no routes of its tags, because an operator sets its routes. Temporary tags are meant for access. */
    public static Stream<String> approvingTags(Cluster cluster, AccessTable access, Node node, Prefix route) {
        if (node.isPending() || node.isDevice() || node.tenant() != null) {
            return Stream.empty();
        }
        return node.tags().stream()
                .filter(tag -> cluster.tagRoutes().getOrDefault(tag, List.of()).contains(route))
                .filter(tag -> access.findGrant(node.id(), tag).isEmpty());
    }
}
