package io.wgfabric.simulation.world;

import org.jspecify.annotations.Nullable;

/**
 * The result of a scenario.
 *
 * @param steps the number of actions that happened
 * @param virtualMillis how long it took by the world's clock
 * @param commands how many were committed
 * @param crashes how many processes ended
 * @param elections how many terms had a leader
 * @param changes how many changes of the voters were confirmed
 * @param reads how many were confirmed
 * @param trace a hash over all that happened
 * @param violation the invariant that did not hold, or null
 */
public record RunResult(
        long seed,
        int steps,
        long virtualMillis,
        long commands,
        int crashes,
        int elections,
        int changes,
        int reads,
        long trace,
        @Nullable Throwable violation) {}
