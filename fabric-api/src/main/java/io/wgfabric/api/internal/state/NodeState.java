package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;

/** The lifecycle state of a node, regardless of whether it is online. */
public enum NodeState implements TextEnum {
    ACTIVE,
    /** The node has joined and awaits an operator's approval. It is in no netmap and receives none. */
    PENDING,
    /** The node is removed from every other node's WireGuard configuration. */
    QUARANTINED,
    /** The node has no access until its owner signs in again, or the identity provider confirms the owner again. */
    EXPIRED
}
