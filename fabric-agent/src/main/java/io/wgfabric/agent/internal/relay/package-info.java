/** The relay protocol, and the client that keeps a node registered with every manager's relay. */
@NullMarked
package io.wgfabric.agent.internal.relay;

import org.jspecify.annotations.NullMarked;
