/** The built-in replication engine. The entry point is {@link io.wgfabric.raft.RaftReplicatedLog}. */
@NullMarked
package io.wgfabric.raft;

import org.jspecify.annotations.NullMarked;
