/** Netmaps: the signed network configuration that managers distribute to nodes. */
@NullMarked
package io.wgfabric.protocol.internal.netmap;

import org.jspecify.annotations.NullMarked;
