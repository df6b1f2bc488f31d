package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticAssertions.assertSeverity;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.FabricException;
import io.wgfabric.cli.ApiResponseFixtures;
import io.wgfabric.cli.doctor.DiagnosticResult.Severity;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManagerHealthChecksTest {
    private static ManagerReport report(String name, long revision, String digest) {
        String status = """
                {"manager":{"name":"%1$s"},"leader":{"name":"m1"},"epoch":1,"revision":%2$d,"digest":"%3$s"}\
                """.formatted(name, revision, digest);
        return new ManagerReport(name + ":7443", Duration.ZERO, ApiResponseFixtures.status(status), null);
    }

    private static ManagerReport reportWithSkew(Duration offset) {
        ManagerReport report = report("m1", 7, "aa");
        return new ManagerReport(report.address(), offset, report.status(), null);
    }

    private static ManagerReport failedReport(int status, String slug, String message) {
        var cause = new ControlPlaneException(status, slug, message, new ConnectException());
        return new ManagerReport("m2:7443", null, null, new FabricException(cause.problemType(), message, cause));
    }

    private static DiagnosticResult checkNodeStatus(String status) {
        return ManagerHealthChecks.checkNodeStatus(
                ApiResponseFixtures.node(1, "web-1", "\"cause\":\"odd traffic\",\"status\":\"" + status + "\""),
                "fabric peer run --data /d");
    }

    @Test
    void clockSkewWarnsAt30SecondsAndFailsAt5Minutes() {
        assertSeverity(Severity.OK, ManagerHealthChecks.checkClock(reportWithSkew(Duration.ofSeconds(-29))));
        DiagnosticResult smallSkew = ManagerHealthChecks.checkClock(reportWithSkew(Duration.ofSeconds(30)));
        assertSeverity(Severity.WARNING, smallSkew);
        assertEquals(
                "this host's clock is 30 s behind m1: sync both clocks with NTP;"
                        + " certificates will be rejected if the skew reaches 5 minutes",
                smallSkew.summary());
        DiagnosticResult largeSkew = ManagerHealthChecks.checkClock(reportWithSkew(Duration.ofMinutes(-5)));
        assertSeverity(Severity.FAILED, largeSkew);
        assertEquals(
                "this host's clock is 300 s ahead of m1: sync both clocks with NTP;"
                        + " certificates are rejected at a skew of 5 minutes or more",
                largeSkew.summary());
    }

    @Test
    void skipsClusterTimeOfManagerThatDoesNotReportIt() {
        assertEquals(List.of(), ManagerHealthChecks.checkClusterTime(List.of(report("m1", 7, "aa"))));
    }

    @Test
    void measuresClockOffsetAtRoundTripMidpoint() {
        Instant sentAt = Instant.parse("2026-03-01T00:00:00Z");

        assertEquals(
                Duration.ofSeconds(60),
                ClockOffsetProbe.offset("Sun, 01 Mar 2026 00:01:01 GMT", sentAt, sentAt.plusSeconds(3)));
    }

    @Test
    void reportsUnreachableUntrustedAndRejectingManagers() {
        DiagnosticResult down = ManagerHealthChecks.checkReachability(failedReport(0, "unreachable", "no"));

        assertSeverity(Severity.FAILED, down);
        assertEquals("no response from m2:7443: start the manager at m2:7443 or check its firewall", down.summary());
        assertTrue(ManagerHealthChecks.checkReachability(failedReport(0, "untrusted", "unknown CA"))
                .summary()
                .startsWith("cannot verify that m2:7443 belongs to this cluster (unknown CA):"
                        + " check which process is listening on m2:7443"));
        assertEquals(
                "m2:7443 rejected the request: node n-1 was removed",
                ManagerHealthChecks.checkReachability(failedReport(403, "node-removed", "node n-1 was removed"))
                        .summary());
    }

    private static ManagerReport reportWithVersion(String name, String version) {
        String status = "{\"manager\":{\"name\":\"" + name + "\"},\"version\":\"" + version + "\"}";
        return new ManagerReport(name + ":7443", Duration.ZERO, ApiResponseFixtures.status(status), null);
    }

    @Test
    void warnsAboutMixedVersions() {
        assertEquals(
                List.of(),
                ManagerHealthChecks.checkVersions(
                        List.of(reportWithVersion("m1", "0.1.9"), reportWithVersion("m2", "0.1.9"))));
        assertEquals(
                "the managers run different versions: m2 on 0.1.9; m1, m3 on 0.2.0: finish upgrading the managers",
                ManagerHealthChecks.checkVersions(List.of(
                                reportWithVersion("m1", "0.2.0"),
                                reportWithVersion("m2", "0.1.9"),
                                reportWithVersion("m3", "0.2.0")))
                        .get(0)
                        .summary());
    }

    @Test
    void failsOnDifferentDigestsAtSameRevision() {
        List<DiagnosticResult> findings = ManagerHealthChecks.checkState(List.of(
                report("m1", 7, "aaaaaaaaaaaaaaaa"), report("m2", 7, "bb"), report("m3", 7, "aaaaaaaaaaaaaaaa")));

        assertEquals(1, findings.size());
        assertSeverity(Severity.FAILED, findings.get(0));
        assertEquals(
                "the managers have different data at revision 7; checksums: m1 has aaaaaaaaaaaa, m2 has bb, m3 has"
                        + " aaaaaaaaaaaa: keep every data directory, and replace only a manager that a "
                        + "majority contradicts (see docs/runbook/manager-recovery.md)",
                findings.get(0).summary());
    }

    @Test
    void laggingManagerIsOnlyWarning() {
        List<DiagnosticResult> findings =
                ManagerHealthChecks.checkState(List.of(report("m1", 9, "aa"), report("m2", 7, "bb")));

        assertEquals(1, findings.size());
        assertSeverity(Severity.WARNING, findings.get(0));
        assertTrue(findings.get(0).summary().startsWith("replication is lagging on m2: only at revision 7 of 9: "));
    }

    @Test
    void passesWhenDigestsMatch() {
        List<DiagnosticResult> findings =
                ManagerHealthChecks.checkState(List.of(report("m1", 7, "aa"), report("m2", 7, "aa")));

        assertEquals(List.of(DiagnosticResult.ok("state", "revision 7, digest aa on 2 managers")), findings);
        assertEquals(List.of(), ManagerHealthChecks.checkState(List.of()));
    }

    @Test
    void failsWithoutLeader() {
        String status = "{\"manager\":{\"name\":\"m1\"},\"epoch\":1,\"revision\":7,\"digest\":\"aa\"}";
        ManagerReport leaderless =
                new ManagerReport("m1:7443", Duration.ZERO, ApiResponseFixtures.status(status), null);

        DiagnosticResult finding =
                ManagerHealthChecks.checkState(List.of(leaderless)).get(0);

        assertSeverity(Severity.FAILED, finding);
        assertTrue(finding.summary()
                .startsWith("the cluster has no leader and cannot commit changes: start enough managers"));
    }

    @Test
    void mapsNodeStatusToFinding() {
        assertSeverity(Severity.OK, checkNodeStatus("online"));
        assertEquals(
                "web-1 is pending approval: fabric node approve web-1",
                checkNodeStatus("pending").summary());
        assertSeverity(Severity.WARNING, checkNodeStatus("suspect"));
        assertEquals(
                "web-1 is quarantined (odd traffic): to end the quarantine, run on a manager:"
                        + " fabric node release web-1",
                checkNodeStatus("quarantined").summary());
        assertEquals(
                new DiagnosticResult(
                        "node",
                        Severity.FAILED,
                        "the managers receive no heartbeats from web-1",
                        "start it: fabric peer run --data /d"),
                checkNodeStatus("offline"));
    }
}
