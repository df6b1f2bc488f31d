/** The public API of WireGuard Fabric. Start at {@link io.wgfabric.core.internal.command.Fabric}. */
@NullMarked
package io.wgfabric.core.internal.command;

import org.jspecify.annotations.NullMarked;
