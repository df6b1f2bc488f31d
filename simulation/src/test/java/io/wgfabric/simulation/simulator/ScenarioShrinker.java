package io.wgfabric.simulation.simulator;

import java.util.ArrayList;
import java.util.List;

/**
 * Minimizes a failing scenario by delta debugging. It removes progressively smaller chunks of actions as long as the
 * scenario still fails (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002, using
 * complements only).
 */
public final class ScenarioShrinker {
    private ScenarioShrinker() {}

    /**
     * Returns a shorter scenario that still fails, or the original if there is none.
     *
     * @param maxAttempts the maximum number of runs
     */
    public static SimulationScenario shrink(SimulationScenario failing, int maxAttempts) {
        SimulationResult initial = Simulator.run(failing);
        if (initial.violation() == null) {
            return failing;
        }
        List<SimulationAction> actions = failing.actions().subList(0, initial.steps());
        int attempts = 1;
        int chunkSize = Math.max(1, actions.size() / 2);
        while (attempts < maxAttempts) {
            boolean shrunk = false;
            for (int from = 0; from < actions.size() && attempts < maxAttempts; from += chunkSize) {
                List<SimulationAction> candidate = new ArrayList<>(actions.subList(0, from));
                candidate.addAll(actions.subList(Math.min(actions.size(), from + chunkSize), actions.size()));
                attempts++;
                SimulationResult result = Simulator.run(failing.withActions(candidate));
                if (result.violation() != null) {
                    actions = candidate.subList(0, Math.min(candidate.size(), result.steps()));
                    from -= chunkSize;
                    shrunk = true;
                }
            }
            if (chunkSize == 1 && !shrunk) {
                break;
            }
            chunkSize = Math.max(1, chunkSize / 2);
        }
        return failing.withActions(actions);
    }
}
