package io.wgfabric.simulation.internal.cluster;

import io.wgfabric.simulation.TestClusterException;

/** Thrown when a node exits or times out during startup. The node's log has the details. */
public final class NodeStartupException extends TestClusterException {
    private static final long serialVersionUID = 1L;

    private final transient NodeDriver node;

    NodeStartupException(NodeDriver node, String message) {
        super(node + " " + message);
        this.node = node;
    }

    public NodeDriver node() {
        return node;
    }
}
