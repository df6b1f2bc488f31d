package io.wgfabric.api.routes;

import io.wgfabric.api.nodes.NodeInfo;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Decides which traffic a node forwards for others. Each change returns the node. See {@code Fabric} for the conventions. Thread-safe. */
public interface RouteApi {
    /**
     * Sets which of the subnet routes that a node advertises are approved. Those that are not listed lose their approval.
     *
     * @param routes such as {@code 192.168.1.0/24}, or {@code 0.0.0.0/0} for an exit node
     */
    default NodeInfo approve(String node, Collection<String> routes) {
        return approve(node, routes, /* standby= */ false, null);
    }

    /**
     * Like {@link #approve(String, Collection)}.
     *
     * @param standby whether routes that overlap those of other nodes lead to the same site, so that this node can take
     *     over from them
     * @param etag the {@link NodeInfo#etag} that the node must still have; null for any
     */
    NodeInfo approve(String node, Collection<String> routes, boolean standby, @Nullable String etag);

    /** Sets whether a node forwards traffic between other nodes. A hub needs a reachable endpoint. */
    NodeInfo setHub(String node, boolean hub);
}
