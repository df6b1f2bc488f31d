/** Writes and reads the files of WireGuard programs that run without an agent. */
@NullMarked
package io.wgfabric.javalin.devices;

import org.jspecify.annotations.NullMarked;
