/** What commands on the node's own host use: the agent's local API, its status, and the choice of exit node. */
@NullMarked
package io.wgfabric.agent.internal.local;

import org.jspecify.annotations.NullMarked;
