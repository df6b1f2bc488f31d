/** The Raft log and its JGroups integration. The entry point is {@link io.wgfabric.jgroups.RaftReplicatedLog}. */
@NullMarked
package io.wgfabric.jgroups;

import org.jspecify.annotations.NullMarked;
