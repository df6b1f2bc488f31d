/** The relay, which forwards encrypted WireGuard packets between nodes that have no direct path. */
@NullMarked
package io.wgfabric.manager.internal.relay;

import org.jspecify.annotations.NullMarked;
