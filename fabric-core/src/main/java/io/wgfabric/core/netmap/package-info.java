/** Netmaps: the signed network configuration that managers distribute to nodes. */
@NullMarked
package io.wgfabric.core.netmap;

import org.jspecify.annotations.NullMarked;
