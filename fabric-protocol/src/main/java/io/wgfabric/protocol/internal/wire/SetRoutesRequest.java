package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.net.Prefix;
import java.util.List;

/**
 * A request to replace all advertised or all approved subnet routes of a node.
 *
 * @param routes the subnets, or the default routes for an exit node; an empty list removes all
 */
public record SetRoutesRequest(List<Prefix> routes) {
    public SetRoutesRequest {
        routes = List.copyOf(routes);
    }
}
