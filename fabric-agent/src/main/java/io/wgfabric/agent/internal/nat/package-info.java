/** STUN support for NAT traversal, with which a node discovers its public address. */
@NullMarked
package io.wgfabric.agent.internal.nat;

import org.jspecify.annotations.NullMarked;
