/** The interface on which a gateway serves devices. */
@NullMarked
package io.wgfabric.agent.internal.gateway;

import org.jspecify.annotations.NullMarked;
