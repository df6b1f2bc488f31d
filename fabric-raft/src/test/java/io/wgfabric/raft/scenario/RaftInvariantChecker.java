package io.wgfabric.raft.scenario;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks client acknowledgments and member actions against Raft's safety properties (dissertation figure 3.2). */
final class RaftInvariantChecker {
    enum ViolationType {
        /** An acknowledged command was lost. No running member stores it, or it was not applied. */
        LOST_WRITE,
        /** A command was acknowledged before a quorum had stored it. */
        MINORITY_COMMIT,
        /** Two members applied different commands at the same position. */
        DIVERGED,
        /** Two members were leader in the same term. */
        TWO_LEADERS,
        /** A linearizable read missed a previously acknowledged command. */
        STALE_READ,
        /** A follower lost a command that it had acknowledged. */
        DELETED_ENTRY,
        /** A quorum is running and connected, but no command is acknowledged. */
        NO_PROGRESS
    }

    private final Map<Long, String> leaders = new HashMap<>();
    private final List<String> history = new ArrayList<>();
    private final Set<String> acknowledged = new LinkedHashSet<>();
    private final Set<String> findings = new LinkedHashSet<>();

    void report(ViolationType kind, String detail) {
        findings.add(kind + ": " + detail);
    }

    /** Checks Election Safety: at most one leader per term. */
    void onLeaderElected(String member, long term) {
        String other = leaders.putIfAbsent(term, member);
        if (other != null && !other.equals(member)) {
            report(ViolationType.TWO_LEADERS, other + " and " + member + " were both leader in term " + term);
        }
    }

    /** Checks State Machine Safety: all members apply the same command at each position. */
    void onApplied(String member, int position, String command) {
        if (position == history.size()) {
            history.add(command);
        } else if (position > history.size() || !history.get(position).equals(command)) {
            String expected = position < history.size() ? history.get(position) : "nothing";
            report(
                    ViolationType.DIVERGED,
                    member + " applied '" + command + "' where another member applied '" + expected + "'");
        }
    }

    /** Checks that an acknowledged command is stored on disk by a majority of the voters. */
    void onAcknowledged(String command, long stored, int voters) {
        acknowledged.add(command);
        if (stored <= voters / 2) {
            report(
                    ViolationType.MINORITY_COMMIT,
                    "'" + command + "' was acknowledged with only " + stored + " of " + voters + " voters");
        }
    }

    void onRead(String member, Set<String> acknowledgedBefore, List<String> observed) {
        for (String command : acknowledgedBefore) {
            if (!observed.contains(command)) {
                report(
                        ViolationType.STALE_READ,
                        "read on " + member + " returned " + observed + ", without acknowledged '" + command + "'");
            }
        }
    }

    Set<String> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    void check() {
        if (!findings.isEmpty()) {
            throw new AssertionError(String.join("\n", findings));
        }
    }
}
