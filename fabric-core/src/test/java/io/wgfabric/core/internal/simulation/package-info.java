/**
 * A deterministic, single-threaded simulation of a cluster, driven by one seed. It runs the real state machine, codec,
 * cluster clock and netmap construction. The replicated log is an ideal, totally ordered list, so the simulation tests
 * what is built on Raft, not Raft itself.
 */
@NullMarked
package io.wgfabric.core.internal.simulation;

import org.jspecify.annotations.NullMarked;
