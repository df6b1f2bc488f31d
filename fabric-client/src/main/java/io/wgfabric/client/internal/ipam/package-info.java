/** IP address management (IPAM): pools, reservations and the addresses of nodes. */
@NullMarked
package io.wgfabric.client.internal.ipam;

import org.jspecify.annotations.NullMarked;
