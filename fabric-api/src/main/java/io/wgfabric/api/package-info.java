/**
 * The public API of WireGuard Fabric: value types, commands, events and rejections. Start at
 * {@link io.wgfabric.api.Fabric}.
 */
@NullMarked
package io.wgfabric.api;

import org.jspecify.annotations.NullMarked;
