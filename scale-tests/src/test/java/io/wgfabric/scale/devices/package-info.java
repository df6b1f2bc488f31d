/** End-to-end tests of devices and gateways. */
@NullMarked
package io.wgfabric.scale.devices;

import org.jspecify.annotations.NullMarked;
