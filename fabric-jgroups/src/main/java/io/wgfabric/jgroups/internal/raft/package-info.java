/**
 * The Raft protocols of jgroups-raft, their corrections, and the features that jgroups-raft lacks. Each member has one
 * JGroups channel with this stack, from the top:
 *
 * <pre>
 * HardenedRedirect   REDIRECT   forwards proposals to the leader
 * HardenedRaft       RAFT       appends, replicates, counts acknowledgments and commits
 * HardenedElection   ELECTION2  collects votes and appoints the leader
 * MessageDispatcher             hands messages of the current generation to the Raft thread
 * MemberTransport    TP         mutual TLS
 * </pre>
 *
 * <p>The stack has no group membership, failure detection or retransmission. Raft tolerates lost messages and has its
 * own member list, whereas a JGroups view can exclude a voter that a majority still reaches.
 *
 * <p>jgroups-raft changes the term, vote, role and log from several threads. Here, only the thread of {@code RAFT}, the
 * <em>Raft thread</em>, does. Classes in this package are confined to it unless they state otherwise.
 */
@NullMarked
package io.wgfabric.jgroups.internal.raft;

import org.jspecify.annotations.NullMarked;
