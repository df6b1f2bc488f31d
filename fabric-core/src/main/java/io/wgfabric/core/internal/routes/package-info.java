/** Subnet routes, exit nodes and hubs. */
@NullMarked
package io.wgfabric.core.internal.routes;

import org.jspecify.annotations.NullMarked;
