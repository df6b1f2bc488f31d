package io.wgfabric.manager.rest;

import io.wgfabric.api.Endpoint;
import io.wgfabric.api.NodeId;
import java.util.Optional;
import java.util.function.Function;

/**
 * Tells where this manager's own WireGuard sees the nodes. It knows nothing until its part of the mesh runs, which asks
 * the REST interface first, and nothing at all on a manager without a tunnel. Thread-safe.
 */
public final class Vantage {
    private final Twins twins = new Twins();
    private volatile Function<NodeId, Optional<Endpoint>> source = node -> Optional.empty();

    /** @param from finds the endpoint of a node; asked for every heartbeat, does not block */
    public void open(Function<NodeId, Optional<Endpoint>> from) {
        source = from;
    }

    /** Returns the record of the places from which nodes speak to this manager. */
    Twins twins() {
        return twins;
    }

    Optional<Endpoint> of(NodeId node) {
        return source.apply(node);
    }
}
