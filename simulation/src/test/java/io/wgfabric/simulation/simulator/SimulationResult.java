package io.wgfabric.simulation.simulator;

import org.jspecify.annotations.Nullable;

/** The result of one simulation run. {@code violation} is the invariant violation that ended it, if any. */
public record SimulationResult(
        long seed,
        int steps,
        long virtualMillis,
        long commands,
        int crashes,
        int elections,
        int membershipChanges,
        int reads,
        long traceHash,
        @Nullable Throwable violation) {}
