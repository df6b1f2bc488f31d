/** Subnet routes, exit nodes and hubs. */
@NullMarked
package io.wgfabric.manager.internal.routes;

import org.jspecify.annotations.NullMarked;
