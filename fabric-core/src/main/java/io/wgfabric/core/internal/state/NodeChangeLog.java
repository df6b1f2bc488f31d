package io.wgfabric.core.internal.state;

import io.wgfabric.api.common.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The IDs of the most recently changed nodes. With it, a reader that follows the cluster state need not compare all nodes
 * after each change. It is local to one manager, so it must not affect the outcome of a command. Immutable.
 */
public final class NodeChangeLog {
    /** The length at which the log starts again. Readers then compare all nodes once. */
    private static final int MAX_LENGTH = 1_024;

    private final @Nullable NodeChangeLog previous;
    private final @Nullable NodeId node;
    private final int length;

    private NodeChangeLog(@Nullable NodeChangeLog previous, @Nullable NodeId node) {
        this.previous = previous;
        this.node = node;
        length = previous == null ? 0 : previous.length + 1;
    }

    static NodeChangeLog start() {
        return new NodeChangeLog(null, null);
    }

    NodeChangeLog plus(NodeId changed) {
        return length < MAX_LENGTH ? new NodeChangeLog(this, changed) : start();
    }

    /** Returns the nodes that were added to an earlier log, or empty if this log does not continue that one. */
    Optional<List<NodeId>> since(NodeChangeLog earlier) {
        List<NodeId> nodes = new ArrayList<>();
        for (NodeChangeLog log = this; log != null; log = log.previous) {
            if (log == earlier) {
                return Optional.of(nodes);
            }
            nodes.add(log.node);
        }
        return Optional.empty();
    }
}
