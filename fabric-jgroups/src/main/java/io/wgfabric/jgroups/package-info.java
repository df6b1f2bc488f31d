/**
 * The replicated log on jgroups-raft. {@link io.wgfabric.jgroups.JGroupsReplicatedLog} is the entry point.
 *
 * <p>The Raft protocols run on a fork of a JGroups channel. From the top of the stack:
 *
 * <pre>
 * HardenedRedirect  REDIRECT   forwards proposals to the leader
 * HardenedRaft      RAFT       appends, replicates and commits, with DurableLog and VerifyingFollower
 * HardenedElection  ELECTION2  elects the leader
 * MemberFilter                 hides channel members that are not Raft members
 * FORK, then the main channel  TcpStack, or the application's stack
 * </pre>
 *
 * <p>jgroups-raft changes the term, vote, role and log from several threads. Here, one lock guards them all: the
 * monitor of the election protocol, which jgroups-raft already holds when its voting thread calls into RAFT.
 */
@NullMarked
package io.wgfabric.jgroups;

import org.jspecify.annotations.NullMarked;
