/** Tests for the UDP sockets. */
@NullMarked
package io.wgfabric.protocol.internal.udp;

import org.jspecify.annotations.NullMarked;
