package io.wgfabric.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.flows.FlowResult;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class FlowLogCheckTest {
    private static final Instant SINCE = Instant.parse("2030-01-01T00:00:00Z");
    private static final String SUMMARY = "m1 has flow records since 2030-01-01T00:00:00Z (3 of 512 MiB)";

    @Test
    void warnsOfDropsForADay() {
        var history = new FlowResult.History(true, SINCE, 3 << 20, 512 << 20, SINCE, null);
        assertEquals(
                DiagnosticResult.warning(
                        "flows",
                        SUMMARY + ", but connections of the last day were dropped",
                        "check their sources; see 'fabric flows --since 1d'"),
                FlowLogCheck.check("m1", history, SINCE.plus(Duration.ofHours(23))));
        assertEquals(
                DiagnosticResult.ok("flows", SUMMARY),
                FlowLogCheck.check("m1", history, SINCE.plus(Duration.ofHours(25))));
    }

    @Test
    void showsTheManagersProblem() {
        var history = new FlowResult.History(true, null, 0, 512 << 20, null, "disk full");
        assertEquals(
                DiagnosticResult.warning("flows", "the flow history of m1 is incomplete", "disk full"),
                FlowLogCheck.check("m1", history, SINCE));
    }
}
