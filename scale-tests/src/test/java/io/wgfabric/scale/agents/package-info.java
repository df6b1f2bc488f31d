/**
 * Load generators that simulate thousands of agents, without tunnels, in one process. Each agent joins with a token,
 * has its own keys, certificate, connection and watch stream, and sends heartbeats, so managers see the load of a
 * cluster too large to run on one machine.
 */
@NullMarked
package io.wgfabric.scale.agents;

import org.jspecify.annotations.NullMarked;
