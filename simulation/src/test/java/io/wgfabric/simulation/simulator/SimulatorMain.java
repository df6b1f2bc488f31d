package io.wgfabric.simulation.simulator;

import java.io.PrintStream;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Command-line entry point that runs the deterministic simulator on one seed or a range of seeds. Usage: {@code --seeds
 * FROM..TO [--threads N] [--actions N] [--shrink]} (inclusive range) or {@code --seed S [--actions N] [--shrink]}. The
 * exit status is 0 if all invariants held, 1 on a violation and 2 on a usage error.
 */
public final class SimulatorMain {
    private static final String USAGE = "Usage: SimulatorMain --seeds FROM..TO [--threads N] [--actions"
            + " N] [--shrink] | --seed S [--actions N] [--shrink]";
    private static final int PROGRESS_SECONDS = 10;
    private static final int SHRINK_ATTEMPTS = 3_000;
    /** The number of invariant violations that stops the run. Further violations would be repeats. */
    private static final int MAX_VIOLATIONS = 20;

    private static final int MAX_ACTIONS = 1_000_000;

    private final PrintStream out;
    private final long firstSeed;
    private final long lastSeed;
    private final int actions;
    private final boolean shrink;
    private final AtomicLong nextSeed;
    private SimulationStats stats = SimulationStats.empty();

    private SimulatorMain(PrintStream out, long firstSeed, long lastSeed, int actions, boolean shrink) {
        this.out = out;
        this.firstSeed = firstSeed;
        this.lastSeed = lastSeed;
        this.actions = actions;
        this.shrink = shrink;
        nextSeed = new AtomicLong(firstSeed);
    }

    @SuppressWarnings("SystemOut") // command-line program
    public static void main(String[] args) throws InterruptedException {
        System.exit(run(System.out, args));
    }

    static int run(PrintStream out, String... args) throws InterruptedException {
        long firstSeed = -1;
        long lastSeed = -1;
        int threads = 1;
        int actions = SimulationScenario.DEFAULT_ACTION_COUNT;
        boolean shrink = false;
        try {
            for (int i = 0; i < args.length; i++) {
                switch (args[i]) {
                    case "--seed" -> {
                        firstSeed = Long.parseLong(args[++i]);
                        lastSeed = firstSeed;
                    }
                    case "--seeds" -> {
                        String[] range = args[++i].split("\\.\\.", 2);
                        firstSeed = Long.parseLong(range[0]);
                        lastSeed = Long.parseLong(range[1]);
                    }
                    case "--threads" -> threads = Integer.parseInt(args[++i]);
                    case "--actions" -> actions = Integer.parseInt(args[++i]);
                    case "--shrink" -> shrink = true;
                    default -> throw new IllegalArgumentException(args[i]);
                }
            }
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
            firstSeed = -1;
        }
        if (firstSeed < 0
                || lastSeed < firstSeed
                || threads < 1
                || threads > 1024
                || actions < 1
                || actions > MAX_ACTIONS) {
            out.println(USAGE);
            return 2;
        }
        return new SimulatorMain(out, firstSeed, lastSeed, actions, shrink).run(threads);
    }

    private int run(int threads) throws InterruptedException {
        long startNanos = System.nanoTime();
        CountDownLatch running = new CountDownLatch(threads);
        for (int i = 0; i < threads; i++) {
            Runnable task = () -> {
                try {
                    runSeeds();
                } finally {
                    running.countDown();
                }
            };
            Thread worker = new Thread(task, "simulate-" + i);
            worker.setDaemon(true);
            worker.start();
        }
        while (!running.await(PROGRESS_SECONDS, TimeUnit.SECONDS)) {
            printProgress(startNanos);
        }
        printProgress(startNanos);
        return stats().violations() == 0 ? 0 : 1;
    }

    private void printProgress(long startNanos) {
        SimulationStats current = stats();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        out.println(
                String.format(Locale.ROOT, "%.0f s, %.0f seeds/s: %s", seconds, current.seeds() / seconds, current));
        out.flush();
    }

    private void runSeeds() {
        long seed = nextSeed.getAndIncrement();
        while (seed <= lastSeed && stats().violations() < MAX_VIOLATIONS) {
            SimulationScenario scenario = SimulationScenario.of(seed, SimulationScenario.isFullStack(seed), actions);
            SimulationResult result = Simulator.run(scenario);
            addResult(result);
            if (result.violation() != null) {
                printFailure(scenario, result);
            } else if (firstSeed == lastSeed) {
                out.println(describe(scenario, result));
            }
            seed = nextSeed.getAndIncrement();
        }
    }

    private synchronized void addResult(SimulationResult result) {
        stats = stats.plus(result);
    }

    private synchronized SimulationStats stats() {
        return stats;
    }

    private void printFailure(SimulationScenario scenario, SimulationResult result) {
        SimulationScenario minimized = shrink ? ScenarioShrinker.shrink(scenario, SHRINK_ATTEMPTS) : scenario;
        SimulationResult minimizedResult = shrink ? Simulator.run(minimized) : result;
        String text = describe(minimized, minimizedResult);
        synchronized (out) {
            out.println(text);
            Throwable violation = minimizedResult.violation();
            if (violation != null) {
                violation.printStackTrace(out);
            }
            out.flush();
        }
    }

    static String describe(SimulationScenario scenario, SimulationResult result) {
        Throwable violation = result.violation();
        String verdict = violation == null ? "no violation" : violation.getMessage();
        StringBuilder text = new StringBuilder(
                String.format(Locale.ROOT, "seed %d, trace %016x: %s", result.seed(), result.traceHash(), verdict));
        if (violation != null && result.steps() < SimulationScenario.DEFAULT_ACTION_COUNT / 2) {
            for (SimulationAction action : scenario.actions().subList(0, result.steps())) {
                text.append("\n  ").append(action.kind()).append(' ').append(action.seed());
            }
        }
        return text.toString();
    }
}
