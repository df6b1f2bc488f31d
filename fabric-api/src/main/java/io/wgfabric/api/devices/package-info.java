/** Devices, which are WireGuard clients without an agent, and their gateways. */
@NullMarked
package io.wgfabric.api.devices;

import org.jspecify.annotations.NullMarked;
