/**
 * The Raft consensus core, which takes events and the current time and returns effects. It is pure: it has no threads,
 * clock, I/O or randomness of its own. It follows Diego Ongaro, "Consensus: Bridging Theory and Practice" (2014), cited
 * as "dissertation" in comments.
 */
@NullMarked
package io.wgfabric.raft.consensus;

import org.jspecify.annotations.NullMarked;
