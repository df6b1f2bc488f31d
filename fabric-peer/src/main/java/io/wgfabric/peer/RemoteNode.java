package io.wgfabric.peer;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The node at the other end of a connection. Authorize it by its tags or ID, which a node cannot choose.
 *
 * @param nameApproved whether a manager has confirmed that an operator or a token assigned or approved the name. If not,
 *     the node may have chosen the name itself, so grant nothing to it.
 * @param tags without the prefix {@code tag:}. Some can be missing (see {@link FabricPeer#caller(java.net.Socket)}), so
 *     grant nothing for the absence of a tag.
 */
public record RemoteNode(NodeId id, NodeName name, boolean nameApproved, Set<String> tags) {
    public RemoteNode {
        tags = Collections.unmodifiableSet(new TreeSet<>(tags));
    }
}
