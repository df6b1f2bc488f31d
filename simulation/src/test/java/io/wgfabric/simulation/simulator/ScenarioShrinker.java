package io.wgfabric.simulation.simulator;

import java.util.ArrayList;
import java.util.List;

/**
 * Minimizes a failing simulation by delta debugging (Zeller and Hildebrandt, 2002). It removes ever smaller chunks of
 * actions as long as the scenario still fails.
 */
public final class ScenarioShrinker {
    private ScenarioShrinker() {}

    /**
     * Shrinks a failing scenario to fewer steps. Returns the shortest failing one found in {@code maxAttempts} runs,
     * which may be the original.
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
