/** The node agent, which joins the cluster, configures WireGuard, rotates keys and sends heartbeats. */
@NullMarked
package io.wgfabric.agent.internal;

import org.jspecify.annotations.NullMarked;
