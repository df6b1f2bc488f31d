package io.wgfabric.core.log;

import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * One member's view of the Raft status at a point in time.
 *
 * @param self this member's ID
 * @param role this member's role
 * @param leader the leader of the current term, if known
 * @param term the current term
 * @param commitIndex the last index known to be committed
 * @param appliedIndex the last index applied locally
 * @param voters the voters in the current configuration
 * @param connected the members reachable from this one, including itself; only a hint, never proof of a quorum
 */
public record RaftMemberStatus(
        String self,
        Role role,
        @Nullable String leader,
        long term,
        long commitIndex,
        long appliedIndex,
        SortedSet<String> voters,
        Set<String> connected) {

    /** A member's Raft role in the current term. */
    public enum Role {
        LEADER,
        FOLLOWER,
        CANDIDATE,
        /** A member that receives the log but does not vote. */
        LEARNER,
        /** A member that was stopped by an error or by {@link ReplicatedLog#close}. */
        HALTED
    }

    public boolean isLeader() {
        return role == Role.LEADER;
    }
}
