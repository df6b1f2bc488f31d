package io.wgfabric.simulation.cluster;

import io.wgfabric.simulation.machine.LabException;

/** A node did not do what it should; its log says more. */
public final class NodeFailure extends LabException {
    private static final long serialVersionUID = 1L;

    private final transient FabricNode node;

    NodeFailure(FabricNode node, String message) {
        super(node + " " + message);
        this.node = node;
    }

    public FabricNode node() {
        return node;
    }
}
