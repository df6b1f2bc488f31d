package io.wgfabric.manager.client.model;

import io.wgfabric.api.common.NodeName;

/**
 * A node that does not enforce the access policy, and the reason.
 *
 * @param name the name of the affected node
 * @param reason the human-readable reason that it has no packet filter
 */
public record UnfilteredNode(NodeName name, String reason) {}
