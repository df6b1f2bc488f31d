package io.wgfabric.api.audit;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.TokenId;

/** A change to a join token or a node. Later releases can add cases. */
public sealed interface ChangeEvent {
    /** A join token was issued. */
    record TokenCreated(TokenId token) implements ChangeEvent {}

    /** A node joined with a token. A {@link NodeJoined} follows. */
    record TokenUsed(TokenId token, NodeId node) implements ChangeEvent {}

    /** A join token was revoked. */
    record TokenRevoked(TokenId token) implements ChangeEvent {}

    /** A node or device joined. It may still need approval. */
    record NodeJoined(NodeId node) implements ChangeEvent {}

    /** A node was changed, for example approved, quarantined, renamed or tagged. */
    record NodeChanged(NodeId node) implements ChangeEvent {}

    /** A node left or was removed. */
    record NodeRemoved(NodeId node) implements ChangeEvent {}
}
