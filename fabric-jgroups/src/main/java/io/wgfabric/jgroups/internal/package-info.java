/**
 * The replicated log on jgroups-raft. {@link io.wgfabric.jgroups.internal.JGroupsReplicatedLog} runs a member, and {@link
 * io.wgfabric.jgroups.internal.StoppedRaftLog} creates and recovers its data.
 */
@NullMarked
package io.wgfabric.jgroups.internal;

import org.jspecify.annotations.NullMarked;
