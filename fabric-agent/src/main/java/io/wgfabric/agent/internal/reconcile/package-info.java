/** The loop that makes the WireGuard interfaces and the host match the netmap. */
@NullMarked
package io.wgfabric.agent.internal.reconcile;

import org.jspecify.annotations.NullMarked;
