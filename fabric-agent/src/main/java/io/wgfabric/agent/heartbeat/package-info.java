/** The state that a node reports in heartbeats, and the decision to skip one. */
@NullMarked
package io.wgfabric.agent.heartbeat;

import org.jspecify.annotations.NullMarked;
