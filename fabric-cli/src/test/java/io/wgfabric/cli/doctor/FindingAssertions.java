package io.wgfabric.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.cli.doctor.Finding.Severity;

/** Assertions on the results of {@code fabric doctor} checks. */
final class FindingAssertions {
    private FindingAssertions() {}

    static void assertSeverity(Severity expected, Finding finding) {
        assertEquals(expected, finding.severity(), finding.summary());
    }

    static String assertFailed(Finding finding) {
        assertSeverity(Severity.FAILED, finding);
        return finding.summary();
    }
}
