/** Durable Raft storage: term and vote, the write-ahead log and snapshots. */
@NullMarked
package io.wgfabric.raft.wal;

import org.jspecify.annotations.NullMarked;
