package io.wgfabric.simulation.simulator;

import java.util.function.Function;

/**
 * Searches for a simulation seed that exposes a deliberately injected bug. It is instantiated reflectively in a
 * separate class loader, so its signatures use only JDK types.
 */
public final class SimulationSeedSearcher implements Function<long[], String> {

    /**
     * Runs a simulation for each random seed in a range. Returns the first failing seed and its invariant violation, or
     * an empty string if all seeds pass.
     *
     * @param range the first seed, the number of seeds, and 1 to run the real state machine or 0 for Raft alone
     */
    @Override
    public String apply(long[] range) {
        for (long seed = range[0]; seed < range[0] + range[1]; seed++) {
            SimulationResult result = Simulator.run(SimulationScenario.of(seed, range[2] == 1));
            Throwable violation = result.violation();
            if (violation != null) {
                return seed + " is the first failing seed: " + violation.getMessage();
            }
        }
        return "";
    }
}
