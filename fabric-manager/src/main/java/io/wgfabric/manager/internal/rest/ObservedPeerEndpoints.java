package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import java.util.Optional;
import java.util.function.Function;

/**
 * Provides each node's IP address and port as seen by this manager's own WireGuard interface. Empty until the manager's
 * agent starts, which needs the REST API first, and always empty on a manager without a tunnel. Thread-safe.
 */
public final class ObservedPeerEndpoints {
    private final ClonedNodeDetector cloneDetector = new ClonedNodeDetector();
    private volatile Function<NodeId, Optional<Endpoint>> source = node -> Optional.empty();

    /** Sets the function that looks up a node's WireGuard endpoint. It runs for every heartbeat and must not block. */
    public void setSource(Function<NodeId, Optional<Endpoint>> lookup) {
        source = lookup;
    }

    ClonedNodeDetector cloneDetector() {
        return cloneDetector;
    }

    Optional<Endpoint> endpointOf(NodeId node) {
        return source.apply(node);
    }
}
