package io.wgfabric.simulation.cluster;

import io.wgfabric.simulation.machine.TestClusterException;

/** Thrown when a node exits or times out during startup. The node's log has the details. */
public final class NodeStartupException extends TestClusterException {
    private static final long serialVersionUID = 1L;

    private final transient FabricNode node;

    NodeStartupException(FabricNode node, String message) {
        super(node + " " + message);
        this.node = node;
    }

    public FabricNode node() {
        return node;
    }
}
