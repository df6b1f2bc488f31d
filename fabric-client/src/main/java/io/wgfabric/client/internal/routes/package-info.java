/** Subnet routes, exit nodes and hubs. */
@NullMarked
package io.wgfabric.client.internal.routes;

import org.jspecify.annotations.NullMarked;
