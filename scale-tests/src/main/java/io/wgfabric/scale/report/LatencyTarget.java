package io.wgfabric.scale.report;

import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.TestFiles;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Compares a time that an end-to-end test measured with its target.
 *
 * <p>Such times depend on the load of the machine, so a narrow miss is only reported. The test fails above twice the
 * target plus 10 s. Load does not explain that; for a target of up to 2 s, it catches a recovery that relied on
 * WireGuard's 15 s session timeout. With {@code -Dbench.enforce=true}, every miss fails. Thread-safe.
 */
public final class LatencyTarget {
    private static final Path REPORT = Path.of("target", "bench", "latency-targets.txt");
    private static final Duration TOLERANCE = Duration.ofSeconds(10);

    private LatencyTarget() {}

    /**
     * Prints the comparison and appends it to {@code target/bench/latency-targets.txt}.
     *
     * @throws AssertionError if the time is above the limit that the class describes
     */
    @SuppressWarnings("SystemOut") // .ci/lib.sh collects these lines
    public static synchronized void check(String name, Duration target, Duration measured) {
        boolean met = measured.compareTo(target) <= 0;
        String line = "Latency target %s: %s: %s (target %s)"
                .formatted(met ? "met" : "missed", name, Durations.format(measured), Durations.format(target));
        System.out.println(line);
        TestFiles.append(REPORT, line + "\n");
        Duration limit = Boolean.getBoolean("bench.enforce")
                ? target
                : target.multipliedBy(2).plus(TOLERANCE);
        if (measured.compareTo(limit) > 0) {
            throw new AssertionError(line);
        }
    }
}
