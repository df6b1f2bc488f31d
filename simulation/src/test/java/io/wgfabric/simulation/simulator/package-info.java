/**
 * A deterministic, single-threaded cluster simulator driven by one seed. It runs the real Raft core, write-ahead log,
 * request handling and state machine on a simulated clock, network and disks, and checks all invariants after every
 * step.
 */
@NullMarked
package io.wgfabric.simulation.simulator;

import org.jspecify.annotations.NullMarked;
