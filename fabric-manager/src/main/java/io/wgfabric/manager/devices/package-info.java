/** Reads and writes configuration files for WireGuard clients and servers that run without an agent. */
@NullMarked
package io.wgfabric.manager.devices;

import org.jspecify.annotations.NullMarked;
