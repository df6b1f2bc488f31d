/** Subnet routes, exit nodes and hubs. */
@NullMarked
package io.wgfabric.api.routes;

import org.jspecify.annotations.NullMarked;
