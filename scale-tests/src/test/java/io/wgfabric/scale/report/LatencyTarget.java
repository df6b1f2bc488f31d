package io.wgfabric.scale.report;

import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Checks a latency measured by an end-to-end test against its target.
 *
 * <p>Latencies depend on machine load, so a narrow miss is only reported. The test fails above twice the target plus 10
 * s, which load cannot explain. For targets of up to 2 s, this catches a recovery that relied on WireGuard's 15 s
 * session timeout. With {@code -Dbench.enforce=true}, every miss fails. Thread-safe.
 */
public final class LatencyTarget {
    private static final Path REPORT_FILE = Path.of("target", "bench", "latency-targets.txt");
    private static final Duration TOLERANCE = Duration.ofSeconds(10);

    private LatencyTarget() {}

    /** Checks a measured latency against its target. Logs both, and throws {@link AssertionError} above the limit. */
    @SuppressWarnings("SystemOut") // .ci/lib.sh collects these lines
    public static synchronized void check(String name, Duration target, Duration measured) {
        boolean met = measured.compareTo(target) <= 0;
        String line = "Latency target %s: %s: %s (target %s)"
                .formatted(met ? "met" : "missed", name, Durations.format(measured), Durations.format(target));
        System.out.println(line);
        TestFileUtils.append(REPORT_FILE, line + "\n");
        Duration limit = Boolean.getBoolean("bench.enforce")
                ? target
                : target.multipliedBy(2).plus(TOLERANCE);
        if (measured.compareTo(limit) > 0) {
            throw new AssertionError(line);
        }
    }
}
