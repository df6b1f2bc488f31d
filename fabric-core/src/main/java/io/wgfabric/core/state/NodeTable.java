package io.wgfabric.core.state;

import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.PublicKey;
import java.util.Collection;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The members, with the indexes that follow from them. Immutable; each change costs O(log n).
 *
 * @param keys node ids by every public key in use
 * @param routers the ids of nodes that others need for more than their own packets ({@link Node#isRouter})
 */
public record NodeTable(
        TreePMap<NodeId, Node> byId,
        TreePMap<NodeName, NodeId> names,
        TreePMap<PublicKey, NodeId> keys,
        TreePSet<NodeId> routers) {

    public static NodeTable of(Collection<Node> nodes) {
        NodeTable table = new NodeTable(TreePMap.empty(), TreePMap.empty(), TreePMap.empty(), TreePSet.empty());
        for (Node node : nodes) {
            table = table.plus(node);
        }
        return table;
    }

    /** Returns the table with a node, in the place of the one with its id. */
    NodeTable plus(Node node) {
        NodeId id = node.id();
        Node before = byId.get(id);
        NodeTable rest = before == null ? this : minus(before);
        return new NodeTable(
                byId.plus(id, node),
                rest.names.plus(node.name(), id),
                rest.keys.plus(node.keys().main(), id).plus(node.keys().spare(), id),
                node.isRouter() ? routers.plus(id) : rest.routers);
    }

    NodeTable minus(Node node) {
        return new NodeTable(
                byId.minus(node.id()),
                names.minus(node.name()),
                keys.minus(node.keys().main()).minus(node.keys().spare()),
                routers.minus(node.id()));
    }
}
