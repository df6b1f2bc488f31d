/**
 * The Raft consensus core, following D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), cited as
 * "dissertation" in comments. The core is pure: it takes events and the current time and returns effects, and has no
 * threads, clock, I/O or randomness of its own.
 */
@NullMarked
package io.wgfabric.jgroups.raft;

import org.jspecify.annotations.NullMarked;
