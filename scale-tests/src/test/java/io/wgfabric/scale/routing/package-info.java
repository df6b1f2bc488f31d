/** End-to-end tests of hubs, subnet routers and exit nodes. */
@NullMarked
package io.wgfabric.scale.routing;

import org.jspecify.annotations.NullMarked;
