/**
 * Derives a node's WireGuard peers from a netmap: their endpoints, relays and allowed IPs. The agent and the embedded
 * API share this code, so that both ends of a tunnel agree. It has no side effects.
 */
@NullMarked
package io.wgfabric.protocol.internal.peering;

import org.jspecify.annotations.NullMarked;
