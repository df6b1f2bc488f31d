/** The public API of WireGuard Fabric. Start at {@link io.wgfabric.core.internal.command.Fabric}. */
@NullMarked
package io.wgfabric.api.internal.state;

import org.jspecify.annotations.NullMarked;
