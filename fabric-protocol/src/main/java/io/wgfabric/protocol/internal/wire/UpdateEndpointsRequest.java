package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's report of its current endpoints.
 *
 * @param endpoints where other nodes reach the node's WireGuard interfaces
 * @param services the service addresses of a manager; null for a peer
 */
@SentByAgent
public record UpdateEndpointsRequest(
        NodeEndpoints endpoints, @Nullable ManagerEndpoints services) {
    public UpdateEndpointsRequest {
        Objects.requireNonNull(endpoints);
    }
}
