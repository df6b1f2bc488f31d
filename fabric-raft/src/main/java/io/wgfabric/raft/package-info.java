/** The Raft log and its JGroups integration. The entry point is {@link io.wgfabric.raft.RaftReplicatedLog}. */
@NullMarked
package io.wgfabric.raft;

import org.jspecify.annotations.NullMarked;
