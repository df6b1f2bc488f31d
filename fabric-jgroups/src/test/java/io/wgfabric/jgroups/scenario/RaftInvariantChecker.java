package io.wgfabric.jgroups.scenario;

import io.wgfabric.jgroups.scenario.InvariantViolationError.Finding;
import io.wgfabric.jgroups.scenario.InvariantViolationError.ViolationType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Records client acknowledgments and member actions, and checks them against the Raft safety properties (dissertation
 * figure 3.2).
 */
final class RaftInvariantChecker {
    private final Map<Long, String> leaders = new HashMap<>();
    private final List<String> history = new ArrayList<>();
    private final Set<String> acknowledged = new LinkedHashSet<>();
    private final List<Finding> findings = new ArrayList<>();

    void report(ViolationType kind, String detail) {
        Finding finding = new Finding(kind, detail);
        if (!findings.contains(finding)) {
            findings.add(finding);
        }
    }

    /** Checks Election Safety: at most one leader per term. */
    void onLeaderElected(String member, long term) {
        String other = leaders.putIfAbsent(term, member);
        if (other != null && !other.equals(member)) {
            report(ViolationType.TWO_LEADERS, other + " and " + member + " were both leader in term " + term);
        }
    }

    /**
     * Checks Raft's State Machine Safety property: all members apply the same command at each position. The position
     * counts only commands, not other log entries.
     */
    void onApplied(String member, int position, String command) {
        if (position == history.size()) {
            history.add(command);
        } else if (position > history.size() || !history.get(position).equals(command)) {
            String expected = position < history.size() ? history.get(position) : "nothing";
            report(
                    ViolationType.DIVERGED,
                    member + " applied '" + command + "' at a position where another member applied '" + expected
                            + "'");
        }
    }

    /**
     * Checks that an acknowledged command is stored on a quorum.
     *
     * @param stored the number of voters that have it on disk
     */
    void onAcknowledged(String command, long stored, int voters) {
        acknowledged.add(command);
        if (stored <= voters / 2) {
            report(
                    ViolationType.MINORITY_COMMIT,
                    "command '" + command + "' was acknowledged while stored on only " + stored + " of " + voters
                            + " voters");
        }
    }

    void onRead(String member, Set<String> acknowledgedBefore, List<String> observed) {
        for (String command : acknowledgedBefore) {
            if (!observed.contains(command)) {
                report(
                        ViolationType.STALE_READ,
                        "read on " + member + " returned " + observed + ", missing acknowledged command '" + command
                                + "'");
            }
        }
    }

    Set<String> onAcknowledged() {
        return Set.copyOf(acknowledged);
    }

    void check() {
        if (!findings.isEmpty()) {
            throw new InvariantViolationError(findings);
        }
    }
}
