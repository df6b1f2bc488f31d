/** Tests for STUN-based NAT traversal. */
@NullMarked
package io.wgfabric.protocol.internal.relay;

import org.jspecify.annotations.NullMarked;
