package io.wgfabric.raft.scenario;

import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.DIVERGED;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.MINORITY_COMMIT;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.STALE_READ;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.TWO_LEADERS;

import io.wgfabric.raft.scenario.InvariantViolationError.Finding;
import io.wgfabric.raft.scenario.InvariantViolationError.ViolationType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks client acknowledgments and member actions against Raft's safety properties (dissertation figure 3.2). */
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
            report(TWO_LEADERS, other + " and " + member + " were both leader in term " + term);
        }
    }

    /** Checks State Machine Safety: all members apply the same command at each position. */
    void onApplied(String member, int position, String command) {
        if (position == history.size()) {
            history.add(command);
        } else if (position > history.size() || !history.get(position).equals(command)) {
            String expected = position < history.size() ? history.get(position) : "nothing";
            report(DIVERGED, member + " applied '" + command + "' where another member applied '" + expected + "'");
        }
    }

    /** Checks that an acknowledged command is stored on disk by a majority of the voters. */
    void onAcknowledged(String command, long stored, int voters) {
        acknowledged.add(command);
        if (stored <= voters / 2) {
            report(
                    MINORITY_COMMIT,
                    "'" + command + "' was acknowledged with only " + stored + " of " + voters + " voters");
        }
    }

    void onRead(String member, Set<String> acknowledgedBefore, List<String> observed) {
        for (String command : acknowledgedBefore) {
            if (!observed.contains(command)) {
                report(
                        STALE_READ,
                        "read on " + member + " returned " + observed + ", without acknowledged '" + command + "'");
            }
        }
    }

    Set<String> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    void check() {
        if (!findings.isEmpty()) {
            throw new InvariantViolationError(findings);
        }
    }
}
