/** The desired and actual state of a node's WireGuard interfaces, and the changes that reconcile them. */
@NullMarked
package io.wgfabric.agent.internal.wireguard;

import org.jspecify.annotations.NullMarked;
