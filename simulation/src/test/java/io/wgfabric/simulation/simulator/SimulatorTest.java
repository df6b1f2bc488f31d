package io.wgfabric.simulation.simulator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs randomized simulations that check all invariants. Use {@link SimulatorMain} to run more seeds. */
class SimulatorTest {
    private static final int SEEDS = 2_000;

    @Test
    void invariantsHoldAndClusterRecoversForAllSeeds() {
        SimulationStats stats = SimulationStats.empty();
        for (long seed = 0; seed < SEEDS; seed++) {
            SimulationResult result = Simulator.run(SimulationScenario.of(seed));
            Throwable violation = result.violation();
            if (violation != null) {
                throw new AssertionError("seed " + seed + ": " + violation.getMessage(), violation);
            }
            stats = stats.plus(result);
        }
        assertTrue(stats.commands() > 30 * SEEDS, "too few committed entries: " + stats);
        assertTrue(stats.crashes() > 3 * SEEDS, "too few crashes: " + stats);
        assertTrue(stats.elections() > 3 * SEEDS, "too few elections: " + stats);
        assertTrue(stats.membershipChanges() > SEEDS, "too few membership changes: " + stats);
        assertTrue(stats.reads() > SEEDS, "too few reads: " + stats);
    }

    @Test
    void sameSeedProducesSameTrace() {
        for (long seed : new long[] {10, 20, 31, 42}) {
            SimulationResult first = Simulator.run(SimulationScenario.of(seed));
            SimulationResult second = Simulator.run(SimulationScenario.of(seed));
            assertEquals(first.traceHash(), second.traceHash(), "seed " + seed);
            assertEquals(first.virtualMillis(), second.virtualMillis(), "seed " + seed);
            SimulationResult other = Simulator.run(SimulationScenario.of(seed + 1));
            assertNotEquals(first.traceHash(), other.traceHash());
        }
    }

    @Test
    void subsequenceOfActionsIsValidScenario() {
        SimulationScenario scenario = SimulationScenario.of(7);
        for (int from = 0; from < scenario.actions().size(); from += 50) {
            List<SimulationAction> actions = scenario.actions()
                    .subList(from, Math.min(from + 120, scenario.actions().size()));
            assertNull(Simulator.run(scenario.withActions(actions)).violation(), "actions from index " + from);
        }
    }

    @Test
    void cliReportsSeedCountAndRejectsInvalidArguments() throws InterruptedException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(out, true, StandardCharsets.UTF_8);
        assertEquals(0, SimulatorMain.run(stream, "--seeds", "1..6", "--threads", "2"));
        String output = out.toString(StandardCharsets.UTF_8);
        assertTrue(output.contains("6 seeds, 3,000 steps"), output);
        assertEquals(2, SimulatorMain.run(stream, "--seeds", "6..1"));
        assertEquals(2, SimulatorMain.run(stream, "--what"));
    }
}
