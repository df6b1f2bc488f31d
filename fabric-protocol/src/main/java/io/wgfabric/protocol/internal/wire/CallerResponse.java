package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The node behind an overlay address.
 *
 * @param revision the state revision on which the response is based
 * @param node absent unless an active node has the address, and the access policy connects it with the requesting node
 * @param ageMillis the time since that node joined; an older connection is from a previous owner of the address
 */
public record CallerResponse(Revision revision, @Nullable CallingNode node, long ageMillis) {
    /**
     * The identity of a node.
     *
     * @param id the node ID
     * @param name the node name
     * @param nameApproved whether an operator or a token has assigned or approved the name
     * @param tags the node's tags, and {@code user:NAME} and {@code group:NAME} for its owner
     */
    public record CallingNode(NodeId id, NodeName name, boolean nameApproved, List<String> tags) {}
}
