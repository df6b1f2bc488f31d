/** The state that a node reports in heartbeats, which renew its lease. */
@NullMarked
package io.wgfabric.agent.internal.heartbeat;

import org.jspecify.annotations.NullMarked;
