package io.wgfabric.scale.report;

import io.wgfabric.simulation.machine.Times;
import io.wgfabric.simulation.machine.Trees;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Compares a time that an end-to-end test measured with its target.
 *
 * <p>Such times depend on the load of the machine, so a missed target is reported and does not fail the test. {@code
 * -Dbench.enforce=true} runs the same suites as a benchmark, in which it does. Thread-safe.
 */
public final class LatencyTarget {
    private static final Path REPORT = Path.of("target", "bench", "latency-targets.txt");

    private LatencyTarget() {}

    /**
     * Prints the comparison and appends it to {@code target/bench/latency-targets.txt}.
     *
     * @throws AssertionError if the target is missed and {@code -Dbench.enforce=true} is set
     */
    @SuppressWarnings("SystemOut") // .ci/lib.sh collects these lines
    public static synchronized void check(String name, Duration target, Duration measured) {
        boolean met = measured.compareTo(target) <= 0;
        String line = "Latency target %s: %s: %s (target %s)"
                .formatted(met ? "met" : "missed", name, Times.text(measured), Times.text(target));
        System.out.println(line);
        Trees.append(REPORT, line + "\n");
        if (!met && Boolean.getBoolean("bench.enforce")) {
            throw new AssertionError(line);
        }
    }
}
