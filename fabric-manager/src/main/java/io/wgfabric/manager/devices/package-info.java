/** Writes and reads the files of WireGuard programs that run without an agent. */
@NullMarked
package io.wgfabric.manager.devices;

import org.jspecify.annotations.NullMarked;
