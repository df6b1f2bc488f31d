/** Runs and controls the helper process that contains WireGuard and the TCP/IP stack. Internal. */
@NullMarked
package io.wgfabric.peer.internal.netstack;

import org.jspecify.annotations.NullMarked;
