package io.wgfabric.simulation.cluster;

import io.wgfabric.simulation.machine.LabException;

/** Thrown when a node exits or times out during startup. The node's log has the details. */
public final class NodeStartupException extends LabException {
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
