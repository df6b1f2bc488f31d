package io.wgfabric.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.cli.doctor.DiagnosticResult.Severity;

/** Assertions on the results of {@code fabric doctor} checks. */
final class DiagnosticAssertions {
    private DiagnosticAssertions() {}

    static void assertSeverity(Severity expected, DiagnosticResult finding) {
        assertEquals(expected, finding.severity(), finding.summary());
    }

    static String assertFailed(DiagnosticResult finding) {
        assertSeverity(Severity.FAILED, finding);
        return finding.summary();
    }
}
