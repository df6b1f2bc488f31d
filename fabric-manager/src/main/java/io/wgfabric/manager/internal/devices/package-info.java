/** Writes configuration files for WireGuard clients that run without an agent. */
@NullMarked
package io.wgfabric.manager.internal.devices;

import org.jspecify.annotations.NullMarked;
