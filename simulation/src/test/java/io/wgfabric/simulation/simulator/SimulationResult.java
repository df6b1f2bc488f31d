package io.wgfabric.simulation.simulator;

import org.jspecify.annotations.Nullable;

/**
 * The result of one simulation run.
 *
 * @param steps the number of actions executed
 * @param virtualMillis the elapsed simulated time
 * @param commands the number of committed log entries
 * @param crashes the number of process crashes
 * @param elections the number of terms that had a leader
 * @param membershipChanges the number of acknowledged membership changes
 * @param reads the number of acknowledged reads
 * @param traceHash a hash of all events in the run
 * @param violation the invariant violation, or null if there was none
 */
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
