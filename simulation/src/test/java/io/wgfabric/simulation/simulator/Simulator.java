package io.wgfabric.simulation.simulator;

import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.raft.node.LogApplier;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Runs a scenario in the deterministic simulator. Runs are independent and may execute concurrently. */
public final class Simulator {
    /** The loggers silenced during simulation. Without a strong reference, the JDK would forget their levels. */
    private static final List<Logger> SILENCED_LOGGERS =
            List.of(Logger.getLogger(LogApplier.class.getName()), Logger.getLogger(ClusterClock.class.getName()));

    static {
        // They would warn about each of the thousands of injected disk errors and clock skews.
        SILENCED_LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
    }

    private Simulator() {}

    /** Executes all actions, removes all faults and checks that the cluster recovers. Never throws on a violation. */
    public static SimulationResult run(SimulationScenario scenario) {
        SimulatedCluster cluster = null;
        Throwable violation = null;
        int steps = 0;
        try {
            cluster = new SimulatedCluster(scenario);
            SimulationActionExecutor executor = new SimulationActionExecutor(cluster);
            for (SimulationAction action : scenario.actions()) {
                steps++;
                executor.execute(action);
            }
            new PostFaultRecoveryChecker(cluster).check();
        } catch (RuntimeException | StackOverflowError e) {
            violation = e;
        }
        if (cluster == null) {
            return new SimulationResult(scenario.seed(), steps, 0, 0, 0, 0, 0, 0, 0, violation);
        }
        return new SimulationResult(
                scenario.seed(),
                steps,
                cluster.now(),
                cluster.raftChecker.commitIndex(),
                cluster.crashes(),
                cluster.raftChecker.elections(),
                cluster.clients.changes(),
                cluster.clients.reads(),
                cluster.trace.hash(),
                violation);
    }
}
