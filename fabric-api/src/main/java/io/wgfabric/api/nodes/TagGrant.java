package io.wgfabric.api.nodes;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Provenance;
import java.time.Instant;

/**
 * A tag that a node has for a limited time. Immutable.
 *
 * @param node the node that has the tag
 * @param tag the tag, which is also among the node's tags
 * @param expires when the tag is removed
 * @param provenance who granted the tag; its description is the reason
 */
public record TagGrant(NodeId node, String tag, Instant expires, Provenance provenance) {}
