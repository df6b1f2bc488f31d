package io.wgfabric.manager.client.model;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A node that joined with a token.
 *
 * @param id the node's permanent ID
 * @param name the node's latest name
 * @param joined when the node joined the cluster
 * @param removed when the node was removed; null while it is still a member
 */
public record JoinedNode(
        NodeId id, NodeName name, Instant joined, @Nullable Instant removed) {}
