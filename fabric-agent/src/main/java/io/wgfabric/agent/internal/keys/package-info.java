/** The node's WireGuard keys: their rotation, and the pre-shared keys of its tunnels. */
@NullMarked
package io.wgfabric.agent.internal.keys;

import org.jspecify.annotations.NullMarked;
