/**
 * Scripted failure scenarios that expose common Raft bugs in elections, log repair, snapshots and membership changes.
 * They do not distinguish a process kill from a power loss; {@code io.wgfabric.simulation.simulator} does, and also runs
 * random schedules.
 */
@NullMarked
package io.wgfabric.raft.scenario;

import org.jspecify.annotations.NullMarked;
