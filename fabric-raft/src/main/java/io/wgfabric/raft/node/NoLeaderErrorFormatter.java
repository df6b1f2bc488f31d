package io.wgfabric.raft.node;

import io.wgfabric.core.log.RaftMemberStatus;
import java.util.SortedSet;
import java.util.TreeSet;

/** Builds a one-line message that explains to an operator why the cluster has no leader. */
final class NoLeaderErrorFormatter {
    private NoLeaderErrorFormatter() {}

    static String of(RaftMemberStatus status) {
        int voters = status.voters().size();
        if (voters == 0) {
            return "this manager has not received the Raft log from a leader yet; retry shortly";
        }
        SortedSet<String> unreachable = new TreeSet<>(status.voters());
        unreachable.removeAll(status.connected());
        int quorum = voters / 2 + 1;
        int needed = unreachable.size() - (voters - quorum);
        if (needed <= 0) {
            return "no leader elected although " + (voters - unreachable.size()) + " of " + voters
                    + " managers are connected; writes are rejected until an election succeeds";
        }
        return "no quorum (" + unreachable.size() + " of " + voters + " managers unreachable: "
                + String.join(", ", unreachable) + "); writes are rejected until "
                + (needed == 1 ? "1 more is" : needed + " more are") + " reachable";
    }
}
