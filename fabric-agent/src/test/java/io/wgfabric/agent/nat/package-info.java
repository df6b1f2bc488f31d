/** Tests for STUN-based NAT traversal. */
@NullMarked
package io.wgfabric.agent.nat;

import org.jspecify.annotations.NullMarked;
