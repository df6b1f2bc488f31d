package io.wgfabric.raft.scenario;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Thrown when a scenario detects that the replicated log violated a safety or liveness invariant. */
final class InvariantViolationError extends AssertionError {
    private static final long serialVersionUID = 1;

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
        NO_PROGRESS,
        /** A request never completes. */
        HUNG_REQUEST
    }

    record Finding(ViolationType type, String detail) {}

    private final transient List<Finding> findings;

    InvariantViolationError(List<Finding> findings) {
        super(findings.toString());
        this.findings = List.copyOf(findings);
    }

    Set<ViolationType> types() {
        Set<ViolationType> types = new TreeSet<>();
        findings.forEach(finding -> types.add(finding.type()));
        return types;
    }
}
