package io.wgfabric.api.services;

import io.wgfabric.api.common.NodeName;
import java.util.List;

/**
 * A service: one DNS name for the healthy nodes of a tag.
 *
 * @param name the name, without the cluster's domain
 * @param tag the tag that a node needs to be a replica
 * @param replicas the nodes to which the name resolves, sorted. They have the tag, are online and have announced the
 *     service
 */
public record ServiceInfo(NodeName name, String tag, List<NodeName> replicas) {
    public ServiceInfo {
        replicas = List.copyOf(replicas);
    }
}
