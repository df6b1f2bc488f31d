package io.wgfabric.core.internal.simulation;

import io.wgfabric.core.internal.presence.ClusterClock;
import io.wgfabric.core.internal.state.FabricState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.logging.Level;
import java.util.logging.Logger;

/** One run: a sequence of random actions and faults, followed by a recovery in which the cluster must converge. */
final class Simulation {
    private static final int STEPS = 800;
    private static final int MAX_STEP_MILLIS = 100;

    private final SplittableRandom random;
    private final SimulatedCluster cluster;
    private final SimulatedAgents agents;
    private final SimulatedClients clients;

    /** The actions to choose from. Each occurs as many times as its weight. */
    private final List<Runnable> actions = new ArrayList<>();

    private Simulation(long seed) {
        random = new SplittableRandom(seed);
        cluster = new SimulatedCluster(random);
        agents = new SimulatedAgents(cluster);
        clients = new SimulatedClients(cluster, agents);
        addAction(200, cluster.network::deliverRandomMessage);
        addAction(50, clients::submitNewRequest);
        addAction(40, agents::runRandomAction);
        addAction(15, () -> cluster.randomManager().tickClock());
        addAction(4, this::skewClock);
        // Each seed gets its own mix of the remaining actions, because different bugs need different conditions.
        addAction(10 + random.nextInt(60), () -> cluster.randomManager().apply(1 + random.nextInt(12)));
        addAction(5 + random.nextInt(20), clients::retryRandomRequest);
        addAction(1 + random.nextInt(6), () -> cluster.randomManager().takeSnapshot());
        addAction(random.nextInt(8), () -> cluster.randomManager().installSnapshotFrom(cluster.randomManager()));
        addAction(random.nextInt(5), () -> cluster.randomManager().restart());
        addAction(random.nextInt(2), () -> cluster.randomManager().restartWithEmptyDisk());
        addAction(random.nextInt(4), cluster::changeVoters);
    }

    private void addAction(int weight, Runnable action) {
        actions.addAll(Collections.nCopies(weight, action));
    }

    /**
     * Runs the simulation for one seed, and returns the final cluster state.
     *
     * @throws AssertionError with the seed, if an invariant is violated or the code under test throws
     */
    static FabricState run(long seed) {
        // The clock would log a warning for each injected skew.
        Logger clockLogger = Logger.getLogger(ClusterClock.class.getName());
        Level level = clockLogger.getLevel();
        clockLogger.setLevel(Level.SEVERE);
        try {
            Simulation simulation = new Simulation(seed);
            simulation.runRandomActions();
            simulation.recover();
            return simulation.cluster.checker.latestState();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        } finally {
            clockLogger.setLevel(level);
        }
    }

    private void runRandomActions() {
        for (int step = 0; step < STEPS; step++) {
            cluster.advanceTime(Duration.ofMillis(random.nextInt(MAX_STEP_MILLIS)));
            actions.get(random.nextInt(actions.size())).run();
        }
    }

    /**
     * Skews the first manager's clock by one second to decades, or corrects it. The cluster tolerates only a minority
     * of fast clocks, and only once the cluster exists.
     */
    private void skewClock() {
        long seconds = 0;
        if (random.nextInt(4) > 0 && cluster.checker.latestState().cluster() != null) {
            seconds = (random.nextBoolean() ? 1 : -1) * (1 + random.nextLong(1L << random.nextInt(31)));
        }
        cluster.managers.get(0).setClockSkew(Duration.ofSeconds(seconds));
    }

    /** Ends the faults. One retry must then complete each request, and one update must bring each agent up to date. */
    private void recover() {
        clients.retryPendingRequests();
        cluster.network.deliverAll();
        cluster.managers.forEach(manager -> manager.apply(Integer.MAX_VALUE));
        cluster.network.deliverAll();
        agents.sendUpdates();
        cluster.network.deliverAll();

        clients.checkNoRequestIsPending();
        cluster.checker.checkFinalStates(cluster.managers);
        agents.checkUpToDate();
    }
}
