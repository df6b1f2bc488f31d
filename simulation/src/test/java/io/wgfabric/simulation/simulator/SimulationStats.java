package io.wgfabric.simulation.simulator;

import java.util.Locale;

/** Aggregate statistics of multiple simulation runs. Immutable. */
public record SimulationStats(
        long seeds,
        long steps,
        long virtualMillis,
        long commands,
        long crashes,
        long elections,
        long membershipChanges,
        long reads,
        long violations) {

    public static SimulationStats empty() {
        return new SimulationStats(0, 0, 0, 0, 0, 0, 0, 0, 0);
    }

    public SimulationStats plus(SimulationResult result) {
        return new SimulationStats(
                seeds + 1,
                steps + result.steps(),
                virtualMillis + result.virtualMillis(),
                commands + result.commands(),
                crashes + result.crashes(),
                elections + result.elections(),
                membershipChanges + result.membershipChanges(),
                reads + result.reads(),
                violations + (result.violation() == null ? 0 : 1));
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%,d seeds, %,d steps, %.1f virtual hours, %,d entries committed, %,d crashes, %,d elections,"
                        + " %,d membership changes, %,d reads, %,d violations",
                seeds,
                steps,
                virtualMillis / 3_600_000.0,
                commands,
                crashes,
                elections,
                membershipChanges,
                reads,
                violations);
    }
}
