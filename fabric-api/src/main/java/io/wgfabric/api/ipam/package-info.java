/** IP address management (IPAM): pools, reservations and the addresses of nodes. */
@NullMarked
package io.wgfabric.api.ipam;

import org.jspecify.annotations.NullMarked;
