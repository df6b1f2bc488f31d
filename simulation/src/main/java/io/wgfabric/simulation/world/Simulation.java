package io.wgfabric.simulation.world;

import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.jgroups.stack.LogApplier;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** Runs scenarios. Each run is independent, so several threads may run them at the same time. */
public final class Simulation {
    /** The loggers to silence. They are kept, because the JDK forgets the level of a logger that nobody has. */
    private static final List<Logger> QUIET =
            List.of(Logger.getLogger(LogApplier.class.getName()), Logger.getLogger(ClusterClock.class.getName()));

    static {
        // They warn of each disk that fails and of each wrong clock, and here there are thousands.
        QUIET.forEach(logger -> logger.setLevel(Level.SEVERE));
    }

    private Simulation() {}

    /** Carries out all actions, then heals the world and waits until it has recovered. Never throws. */
    public static RunResult run(Scenario scenario) {
        World world = null;
        Throwable violation = null;
        int steps = 0;
        try {
            world = new World(scenario);
            Director director = new Director(world);
            for (Action action : scenario.actions()) {
                steps++;
                director.happen(action);
            }
            new Healing(world).await();
        } catch (RuntimeException | StackOverflowError e) {
            violation = e;
        }
        return result(scenario, world, steps, violation);
    }

    private static RunResult result(
            Scenario scenario, @Nullable World world, int steps, @Nullable Throwable violation) {
        if (world == null) {
            return new RunResult(scenario.seed(), steps, 0, 0, 0, 0, 0, 0, 0, violation);
        }
        return new RunResult(
                scenario.seed(),
                steps,
                world.now(),
                world.raft().highest(),
                world.crashes(),
                world.raft().elections(),
                world.clients().changes(),
                world.clients().reads(),
                world.trace().hash(),
                violation);
    }
}
