/** Tests for the UDP sockets. */
@NullMarked
package io.wgfabric.agent.udp;

import org.jspecify.annotations.NullMarked;
