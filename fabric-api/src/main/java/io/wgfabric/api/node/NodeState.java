package io.wgfabric.api.node;

/** The lifecycle state of a node, regardless of whether it is online. */
public enum NodeState {
    ACTIVE,
    /** The node has joined and awaits an operator's approval. It is in no netmap and receives none. */
    PENDING,
    /** The node is removed from every other node's WireGuard configuration. */
    QUARANTINED
}
