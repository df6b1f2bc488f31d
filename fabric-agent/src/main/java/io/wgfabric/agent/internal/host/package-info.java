/** The agent's interface to the network stack that carries the overlay. */
@NullMarked
package io.wgfabric.agent.internal.host;

import org.jspecify.annotations.NullMarked;
