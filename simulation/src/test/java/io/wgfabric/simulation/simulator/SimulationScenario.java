package io.wgfabric.simulation.simulator;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** The complete input of a simulation run, generated from one seed before the run starts. */
public record SimulationScenario(long seed, RandomSimulationSettings profile, List<SimulationAction> actions) {

    /** One in this many simulation runs includes the real state machine and agents. The others test Raft alone. */
    public static final int FULL_STACK_ONE_IN = 10;

    public static final int DEFAULT_ACTION_COUNT = 500;

    public SimulationScenario {
        actions = List.copyOf(actions);
    }

    public static SimulationScenario of(long seed) {
        return of(seed, isFullStack(seed));
    }

    static boolean isFullStack(long seed) {
        return seed % FULL_STACK_ONE_IN == 0;
    }

    public static SimulationScenario of(long seed, boolean fullStack) {
        return of(seed, fullStack, DEFAULT_ACTION_COUNT);
    }

    /** Generates a scenario with {@code count} actions. A smaller count yields a prefix of the same sequence. */
    public static SimulationScenario of(long seed, boolean fullStack, int count) {
        SplittableRandom random = new SplittableRandom(seed);
        RandomSimulationSettings profile = RandomSimulationSettings.random(fullStack, random);
        int totalWeight =
                profile.weights().values().stream().mapToInt(Integer::intValue).sum();
        List<SimulationAction> actions = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            actions.add(new SimulationAction(pickKind(profile, random.nextInt(totalWeight)), random.nextLong()));
        }
        return new SimulationScenario(seed, profile, actions);
    }

    private static SimulationAction.Kind pickKind(RandomSimulationSettings profile, int roll) {
        int remaining = roll;
        for (Map.Entry<SimulationAction.Kind, Integer> entry : profile.weights().entrySet()) {
            remaining -= entry.getValue();
            if (remaining < 0) {
                return entry.getKey();
            }
        }
        throw new IllegalArgumentException("random value exceeds the total weight");
    }

    SimulationScenario withActions(List<SimulationAction> newActions) {
        return new SimulationScenario(seed, profile, newActions);
    }
}
