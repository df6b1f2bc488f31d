package io.wgfabric.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.simulation.internal.machine.DebianPackageInstaller;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DemoClusterReportTest {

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
        assertEquals(List.of(60L, 30L), DemoClusterScenarios.handshakeAges(wgOutput, Instant.ofEpochSecond(1060)));
        assertEquals(List.of(), DemoClusterScenarios.handshakeAges("", Instant.ofEpochSecond(1060)));
    }

    @Test
    void detectsDebianAndDerivatives() {
        assertEquals(true, DebianPackageInstaller.isDebian("NAME=x\nID=debian\n"));
        assertEquals(true, DebianPackageInstaller.isDebian("ID=\"linuxmint\"\nID_LIKE=\"ubuntu debian\"\n"));
        assertEquals(false, DebianPackageInstaller.isDebian("ID=fedora\nPRETTY_NAME=\"not debian\"\n"));
    }

    @Test
    void rejectsOutOfRangeNodeCounts() {
        assertThrows(IllegalArgumentException.class, () -> new DemoClusterOptions(0, 5, false));
        assertThrows(IllegalArgumentException.class, () -> new DemoClusterOptions(8, 5, false));
        assertThrows(IllegalArgumentException.class, () -> new DemoClusterOptions(3, 1, false));
        assertThrows(IllegalArgumentException.class, () -> new DemoClusterOptions(3, 201, false));
    }
}
