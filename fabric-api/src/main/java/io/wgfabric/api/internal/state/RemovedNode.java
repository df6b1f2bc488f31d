package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.security.Actor;
import java.time.Instant;
import java.util.Objects;

/**
 * The record that remains of a node after it is removed from the cluster.
 *
 * @param node the node as it was at removal; its name, keys and addresses may since have been reused
 * @param reason the reason for the removal
 * @param by the actor that removed the node; the node itself if it left
 */
public record RemovedNode(Node node, Instant removed, Message reason, Actor by) {
    public RemovedNode {
        Objects.requireNonNull(node);
        Objects.requireNonNull(removed);
        Objects.requireNonNull(reason);
        Objects.requireNonNull(by);
    }

    /** Returns the reason as text. */
    public String cause() {
        return reason.toString();
    }

    public NodeId id() {
        return node.id();
    }
}
