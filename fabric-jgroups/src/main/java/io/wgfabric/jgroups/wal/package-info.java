/** Durable Raft storage: term and vote, the write-ahead log and snapshots. */
@NullMarked
package io.wgfabric.jgroups.wal;

import org.jspecify.annotations.NullMarked;
