/** Links, addresses, routes and policy routing rules, configured with iproute2. */
@NullMarked
package io.wgfabric.agent.internal.routing;

import org.jspecify.annotations.NullMarked;
