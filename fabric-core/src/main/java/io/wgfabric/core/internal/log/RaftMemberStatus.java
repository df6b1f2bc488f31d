package io.wgfabric.core.internal.log;

import io.wgfabric.api.internal.state.RaftRole;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * One member's view of the Raft status at a point in time.
 *
 * @param leader the leader of the current term, if known
 * @param generation increases whenever the voters change or the leader hands leadership over; 0 until this member has
 *     received the log
 * @param term the election term within the generation, starting at 1
 * @param voters the voters of the last generation that is known to have committed an entry
 * @param connected the members reachable from this one, including itself; only a hint, never proof of a quorum
 */
public record RaftMemberStatus(
        String self,
        RaftRole role,
        @Nullable String leader,
        long generation,
        long term,
        long commitIndex,
        long appliedIndex,
        SortedSet<String> voters,
        Set<String> connected) {

    public boolean isLeader() {
        return role == RaftRole.LEADER;
    }

    /** Returns whether the connected voters are a majority of all voters. */
    public boolean reachesMajority() {
        return voters.stream().filter(connected::contains).count() > voters.size() / 2;
    }

    /** Returns whether the connected voters would be a majority if the given voter were removed. */
    public boolean reachesMajorityAfterRemoving(String voter) {
        return connectedVotersExcept(voter) > (voters.size() - 1) / 2;
    }

    /** Returns whether the connected voters would be a majority if the given voter stopped, but kept its vote. */
    public boolean reachesMajorityWithout(String voter) {
        return connectedVotersExcept(voter) > voters.size() / 2;
    }

    public long connectedVotersExcept(String voter) {
        return voters.stream()
                .filter(other -> !other.equals(voter) && connected.contains(other))
                .count();
    }
}
