package io.wgfabric.jgroups.stack;

import io.wgfabric.core.log.LogStatus;
import java.util.SortedSet;
import java.util.TreeSet;

/** Builds a one-line message that explains to an operator why the cluster has no leader. */
final class NoLeaderMessage {
    private NoLeaderMessage() {}

    static String of(LogStatus status) {
        int voters = status.voters().size();
        if (voters == 0) {
            return "this manager has not got the log from the others yet, and knows no leader; writes are refused until"
                    + " it does";
        }
        SortedSet<String> unreachable = new TreeSet<>(status.voters());
        unreachable.removeAll(status.connected());
        int quorum = voters / 2 + 1;
        int needed = unreachable.size() - (voters - quorum);
        if (needed <= 0) {
            return "the managers have elected no leader although " + (voters - unreachable.size()) + " of " + voters
                    + " are connected; writes are refused until they have";
        }
        return "no majority of the managers answers (" + unreachable.size() + " of " + voters + " unreachable: "
                + String.join(", ", unreachable) + "); writes are refused until "
                + (needed == 1 ? "one is" : needed + " are")
                + " back";
    }
}
