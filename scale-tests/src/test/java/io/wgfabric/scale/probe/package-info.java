/** Runs traffic generators on test hosts, on the sockets of the kernel or of a userspace peer. */
@NullMarked
package io.wgfabric.scale.probe;

import org.jspecify.annotations.NullMarked;
