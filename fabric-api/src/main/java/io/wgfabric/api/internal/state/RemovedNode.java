package io.wgfabric.api.internal.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.MessageCode;
import java.time.Instant;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The record that remains of a node after it is removed from the cluster.
 *
 * @param node the node as it was at removal; its name, keys and addresses may since have been reused
 * @param reason the reason for the removal
 * @param by the actor that removed the node; the node itself if it left
 * @param successor the manager that has taken the place of this one; null if there is none
 */
public record RemovedNode(
        Node node,
        Instant removed,
        Message reason,
        Actor by,
        @Nullable NodeId successor) {
    /** The cause to report for a node whose record has been evicted. */
    public static final String UNKNOWN_CAUSE = "the reason is no longer on record";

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

    /** Returns whether a peer was removed only because it was offline. An operator's reason never has these codes. */
    public boolean hasTimedOut() {
        return !node.isManager()
                && Stream.of(MessageCode.EPHEMERAL_NODE_OFFLINE, MessageCode.EPHEMERAL_NODE_REPLACED)
                        .anyMatch(code -> code.code().equals(reason.code()));
    }

    public NodeId id() {
        return node.id();
    }

    public RemovedNode withSuccessor(NodeId manager) {
        return new RemovedNode(node, removed, reason, by, manager);
    }
}
