/** Derives the desired WireGuard and routing configuration from the netmap. */
@NullMarked
package io.wgfabric.agent.internal.desired;

import org.jspecify.annotations.NullMarked;
