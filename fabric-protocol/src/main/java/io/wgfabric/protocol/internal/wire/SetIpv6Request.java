package io.wgfabric.protocol.internal.wire;

/**
 * A node's report of whether its host supports IPv6.
 *
 * @param enabled whether the node can use its IPv6 overlay address
 */
@SentByAgent
public record SetIpv6Request(boolean enabled) {}
