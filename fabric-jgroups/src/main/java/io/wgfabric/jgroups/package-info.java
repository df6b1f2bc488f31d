/**
 * The replicated log on jgroups-raft. {@link io.wgfabric.jgroups.JGroupsReplicatedLog} runs a member, and {@link
 * io.wgfabric.jgroups.StoppedRaftLog} creates and recovers its data.
 */
@NullMarked
package io.wgfabric.jgroups;

import org.jspecify.annotations.NullMarked;
