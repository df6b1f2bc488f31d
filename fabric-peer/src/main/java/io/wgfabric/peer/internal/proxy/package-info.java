/** Proxies and port forwards between the host's network and a userspace peer. Internal. */
@NullMarked
package io.wgfabric.peer.internal.proxy;

import org.jspecify.annotations.NullMarked;
