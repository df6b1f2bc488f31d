package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkedBuild.BASELINE;
import static io.wgfabric.scale.bench.BenchmarkedBuild.CURRENT;

import io.wgfabric.scale.bench.ConnectivityMetric.Target;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.TestClusterException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.ObjDoubleConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Measures what idle and busy nodes cost and how fast paths come up and fail over, and compares each {@link ConnectivityMetric}
 * with its target and with another {@link BenchmarkedBuild}. The builds take turns, and each figure is the median of
 * all its samples. Nodes are observed only from outside, so any two builds can be compared. Requires root, nft, ping
 * and iperf3.
 *
 * <ul>
 *   <li>{@code -Dbench.scenarios=idle,sizes,large,mesh,sweep,restart,failover,first-packet,relay}: the scenarios to run
 *   <li>{@code -Dbench.rounds=5}: the number of clusters per scenario and build
 *   <li>{@code -Dbench.peers=30}: the peers in the scenarios {@code idle} and {@code mesh}
 *   <li>{@code -Dbench.small=10}, {@code -Dbench.large=100}: the peers in {@code sizes}; the latter also in {@code large} and {@code sweep}
 *   <li>{@code -Dbench.engine=docker}: where those two run, {@code docker} or {@code netns}. Docker needs each
 *       build's images, and the limits that {@code .ci/containers} raises.
 *   <li>{@code -Dbench.warmup=45}, {@code -Dbench.seconds=120}: how many seconds after the last join an idle
 *       measurement starts, and how long it takes
 *   <li>{@code -Dbench.trials=4}: the outages per packet rate, first packets and transfers in each round
 * </ul>
 */
public final class ConnectivityBenchmark {
    /** Starts a cluster of a build, passes its measurements to a consumer, and removes the cluster. */
    private interface Scenario extends BiConsumer<BenchmarkedBuild, ObjDoubleConsumer<ConnectivityMetric>> {}

    private static final Map<String, Scenario> SCENARIOS = new LinkedHashMap<>();

    static {
        SCENARIOS.put("idle", ClusterCostScenarios::idle);
        SCENARIOS.put("sizes", ClusterCostScenarios::sizes);
        SCENARIOS.put("large", ClusterCostScenarios::large);
        SCENARIOS.put("mesh", BusyMeshScenarios::mesh);
        SCENARIOS.put("sweep", BusyMeshScenarios::sweep);
        SCENARIOS.put("restart", PathScenarios::restart);
        SCENARIOS.put("failover", PathScenarios::failover);
        SCENARIOS.put("first-packet", PathScenarios::firstPacket);
        SCENARIOS.put("relay", PathScenarios::relay);
    }

    private final Map<ConnectivityMetric, Map<String, List<Double>>> samples = new EnumMap<>(ConnectivityMetric.class);
    private final List<String> failures = new ArrayList<>();

    record BenchmarkResult(
            String machine, Map<ConnectivityMetric, Map<String, List<Double>>> samples, List<String> failures) {}

    private ConnectivityBenchmark() {}

    public static void main(String[] arguments) throws IOException {
        String all = String.join(",", SCENARIOS.keySet());
        List<String> names = List.of(System.getProperty("bench.scenarios", all).split(",", -1));
        if (!SCENARIOS.keySet().containsAll(names)) {
            throw new IllegalArgumentException("-Dbench.scenarios must be a subset of " + all);
        }
        try (BenchmarkRun run = BenchmarkRun.begin("connectivity")) {
            new ConnectivityBenchmark().measure(run, names);
        }
    }

    private void measure(BenchmarkRun run, List<String> names) throws IOException {
        List<BenchmarkedBuild> builds = BenchmarkedBuild.all(run);
        for (int round = 0; round < BenchmarkRun.intOption("rounds", 5); round++) {
            SCENARIOS.forEach((name, scenario) -> {
                if (names.contains(name)) {
                    builds.forEach(build -> measure(run, name, scenario, build));
                }
            });
        }
        run.report(table(), new BenchmarkResult(run.describeMachine(), samples, failures));
        if (!failures.isEmpty()) {
            throw new TestClusterException(String.join("\n", failures));
        }
    }

    /** Runs one scenario. A failure is reported at the end, so that it does not discard the other results. */
    private void measure(BenchmarkRun run, String name, Scenario scenario, BenchmarkedBuild build) {
        run.sampleLoadAverage();
        try {
            scenario.accept(build, (metric, value) -> record(metric, build, value));
        } catch (TestClusterException e) {
            String failure = "scenario " + name + " failed for the " + build.name() + ": " + e.getMessage();
            BenchmarkRun.print("%s", failure);
            failures.add(failure);
        }
    }

    private void record(ConnectivityMetric metric, BenchmarkedBuild build, double value) {
        BenchmarkRun.print("%s, %s: %s", metric.label, build.name(), format(value));
        samples.computeIfAbsent(metric, key -> new LinkedHashMap<>())
                .computeIfAbsent(build.name(), key -> new ArrayList<>())
                .add(value);
    }

    private List<Double> samples(ConnectivityMetric metric, String build) {
        return samples.getOrDefault(metric, Map.of()).getOrDefault(build, List.of());
    }

    private MarkdownTable table() {
        MarkdownTable table = new MarkdownTable("metric (median)", CURRENT, BASELINE, "ratio", "target", "result");
        for (ConnectivityMetric metric : samples.keySet()) {
            List<Double> current = samples(metric, CURRENT);
            List<Double> baseline = samples(metric, BASELINE);
            double median = BenchmarkRun.median(current);
            addRow(table, metric.label, median, BenchmarkRun.median(baseline), metric.target);
            if (ConnectivityMetric.OUTAGES.contains(metric)) {
                String label = "the same, worst of " + current.size();
                Target target = ConnectivityMetric.WORST_OUTAGE;
                addRow(table, label, BenchmarkRun.max(current), BenchmarkRun.max(baseline), target);
            }
            if (metric == ConnectivityMetric.IDLE_PACKETS_SMALL || metric == ConnectivityMetric.IDLE_PACKETS_LARGE) {
                double usual = BenchmarkRun.median(samples(ConnectivityMetric.IDLE_PACKETS, CURRENT));
                Target target = ConnectivityMetric.SIZE_INDEPENDENCE;
                String label = "the same, against the current build's medium cluster";
                table.addRow(
                        label,
                        format(median),
                        "-",
                        format(median / usual),
                        target.text(),
                        target.verdict(median, usual));
            }
        }
        return table;
    }

    private static void addRow(
            MarkdownTable table, String label, double current, double baseline, @Nullable Target target) {
        table.addRow(
                label,
                format(current),
                format(baseline),
                Double.isFinite(current) && Double.isFinite(baseline) ? format(current / baseline) : "-",
                target == null ? "-" : target.text(),
                target == null ? "-" : target.verdict(current, baseline));
    }

    private static String format(double value) {
        if (!Double.isFinite(value)) {
            return Double.isNaN(value) ? "-" : "no connection";
        }
        return BenchmarkRun.format(value < 100 ? "%.3g" : "%,.0f", value);
    }
}
