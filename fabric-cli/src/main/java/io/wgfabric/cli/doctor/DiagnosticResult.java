package io.wgfabric.cli.doctor;

import io.wgfabric.cli.output.CliRemedyWording;
import io.wgfabric.manager.internal.cluster.ClusterIssue;

/** The result of one diagnostic check. The remedy is a suggested fix, or empty if none is needed. */
public record DiagnosticResult(String check, Severity severity, String message, String remedy) {

    public enum Severity {
        OK("ok"),
        /** The checked item works now, but may fail soon. */
        WARNING("warn"),
        FAILED("FAILED");

        private final String label;

        Severity(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    static DiagnosticResult ok(String check, String message) {
        return new DiagnosticResult(check, Severity.OK, message, "");
    }

    static DiagnosticResult warning(String check, String message, String remedy) {
        return new DiagnosticResult(check, Severity.WARNING, message, remedy);
    }

    static DiagnosticResult failed(String check, String message, String remedy) {
        return new DiagnosticResult(check, Severity.FAILED, message, remedy);
    }

    static DiagnosticResult of(ClusterIssue issue) {
        Severity severity = issue.critical() ? Severity.FAILED : Severity.WARNING;
        var wording = CliRemedyWording.INSTANCE;
        return issue.remedy().isEmpty()
                ? new DiagnosticResult(issue.check(), severity, wording.word(issue.message(), issue.remedyData()), "")
                : new DiagnosticResult(
                        issue.check(), severity, issue.message(), wording.word(issue.remedy(), issue.remedyData()));
    }

    public String summary() {
        return remedy.isEmpty() ? message : message + ": " + remedy;
    }
}
