package io.wgfabric.simulation.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.simulation.machine.DebianPackages;
import io.wgfabric.simulation.machine.Durations;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LabReportTest {

    @Test
    void countsAndFormatsFailedChecks() {
        LabReport report = new LabReport();
        report.check("all pairs", true, "72 of 72");
        report.check("key rotation", false, "3 packets lost");
        assertEquals(1, report.failureCount());
        assertEquals(
                List.of(
                        "CHECK          RESULT   DETAILS",
                        "all pairs      ok       72 of 72",
                        "key rotation   FAILED   3 packets lost"),
                report.formatChecks());
    }

    @Test
    void formatsAndSummarizesDurations() {
        assertEquals("1.05 s", Durations.format(Duration.ofMillis(1050)));
        assertEquals("0.00 s", Durations.format(Duration.ZERO));
        List<Duration> durations = List.of(Duration.ofSeconds(9), Duration.ofSeconds(1), Duration.ofSeconds(2));
        assertEquals(Duration.ofSeconds(2), Durations.median(durations));
        assertEquals(Duration.ofSeconds(9), Durations.max(durations));
        assertEquals(Duration.ZERO, Durations.median(List.of()));
    }

    @Test
    void handshakeAgesSkipPeersWithoutHandshake() {
        String wgOutput = "wgf0\tAAAA=\t1000\nwgf0\tBBBB=\t0\nwgf1\tCCCC=\t1030\n";
        assertEquals(List.of(60L, 30L), LabScenarios.handshakeAges(wgOutput, Instant.ofEpochSecond(1060)));
        assertEquals(List.of(), LabScenarios.handshakeAges("", Instant.ofEpochSecond(1060)));
    }

    @Test
    void detectsDebianAndDerivatives() {
        assertEquals(true, DebianPackages.isDebian("NAME=x\nID=debian\n"));
        assertEquals(true, DebianPackages.isDebian("ID=\"linuxmint\"\nID_LIKE=\"ubuntu debian\"\n"));
        assertEquals(false, DebianPackages.isDebian("ID=fedora\nPRETTY_NAME=\"not debian\"\n"));
    }

    @Test
    void rejectsOutOfRangeNodeCounts() {
        assertThrows(IllegalArgumentException.class, () -> new LabOptions(0, 5, false));
        assertThrows(IllegalArgumentException.class, () -> new LabOptions(8, 5, false));
        assertThrows(IllegalArgumentException.class, () -> new LabOptions(3, 1, false));
        assertThrows(IllegalArgumentException.class, () -> new LabOptions(3, 201, false));
    }
}
