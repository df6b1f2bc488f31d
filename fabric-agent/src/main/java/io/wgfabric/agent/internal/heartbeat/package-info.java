/** The state that a node reports in heartbeats, and the decision to skip one. */
@NullMarked
package io.wgfabric.agent.internal.heartbeat;

import org.jspecify.annotations.NullMarked;
