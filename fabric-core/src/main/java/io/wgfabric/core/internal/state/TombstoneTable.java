package io.wgfabric.core.internal.state;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The records (tombstones) of recently removed nodes, stating who removed each node, when and why. Holds at most
 * {@link ClusterLimits#MAX_TOMBSTONES}; those older than {@link ClusterLimits#TOMBSTONE_RETENTION} are evicted at the
 * next removal. Immutable.
 *
 * @param order the node IDs by removal time
 */
public record TombstoneTable(TreePMap<NodeId, RemovedNode> nodes, TreePMap<RemovalKey, NodeId> order) {

    /** The sort key of a removed node's record: removal time, then node ID. */
    public record RemovalKey(Instant removed, NodeId node) implements Comparable<RemovalKey> {
        @Override
        public int compareTo(RemovalKey other) {
            int byTime = removed.compareTo(other.removed);
            return byTime != 0 ? byTime : node.compareTo(other.node);
        }
    }

    public static TombstoneTable empty() {
        return new TombstoneTable(TreePMap.empty(), TreePMap.empty());
    }

    public static TombstoneTable of(Collection<RemovedNode> removed) {
        TombstoneTable table = empty();
        for (RemovedNode tombstone : removed) {
            table = table.with(tombstone);
        }
        return table;
    }

    public List<RemovedNode> oldestFirst() {
        return order.values().stream()
                .map(id -> Objects.requireNonNull(nodes.get(id)))
                .toList();
    }

    public @Nullable RemovedNode find(NodeId id) {
        return nodes.get(id);
    }

    public Optional<Node> findNewest(Predicate<Node> predicate) {
        return order.descendingMap().values().stream()
                .map(id -> Objects.requireNonNull(nodes.get(id)).node())
                .filter(predicate)
                .findFirst();
    }

    private TombstoneTable with(RemovedNode removed) {
        TombstoneTable base = without(removed.id());
        return new TombstoneTable(
                base.nodes.plus(removed.id(), removed),
                base.order.plus(new RemovalKey(removed.removed(), removed.id()), removed.id()));
    }

    /** Adds the record of a removed node and evicts expired or excess records. */
    public TombstoneTable plus(RemovedNode removed) {
        TombstoneTable table = with(removed);
        Instant cutoff = removed.removed().minus(ClusterLimits.TOMBSTONE_RETENTION);
        while (table.order.size() > ClusterLimits.MAX_TOMBSTONES
                || table.order.firstKey().removed().isBefore(cutoff)) {
            table = table.without(table.order.firstKey().node());
        }
        return table;
    }

    public TombstoneTable without(NodeId id) {
        RemovedNode existing = nodes.get(id);
        return existing == null
                ? this
                : new TombstoneTable(nodes.minus(id), order.minus(new RemovalKey(existing.removed(), id)));
    }

    /**
     * Returns whether the record of a node that was a member at the given time may have been evicted. For such a time,
     * the table stands in for all the records that it has evicted.
     */
    public boolean mayHaveEvicted(Instant memberAt) {
        if (order.isEmpty()) {
            return false;
        }
        boolean isFull = order.size() >= ClusterLimits.MAX_TOMBSTONES;
        return memberAt.isBefore(
                isFull
                        ? order.firstKey().removed()
                        : order.lastKey().removed().minus(ClusterLimits.TOMBSTONE_RETENTION));
    }
}
