package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;

/** A path on which the encrypted packets of a tunnel can travel. */
sealed interface NetworkPath {
    /** From this node's WireGuard port to the peer's. */
    record Direct(Endpoint endpoint) implements NetworkPath {}

    /** Through the relay of a manager. */
    record Relayed(NodeId relay) implements NetworkPath {}
}
