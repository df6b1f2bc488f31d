/** Implements the sockets of {@code java.net} on the helper's network stack. Internal. */
@NullMarked
package io.wgfabric.peer.internal.socket;

import org.jspecify.annotations.NullMarked;
