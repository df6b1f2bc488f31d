package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkRun.format;
import static io.wgfabric.scale.bench.BenchmarkRun.median;

import io.wgfabric.scale.report.MarkdownTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Benchmarks several clusters by sending load to one at a time. Short time slices make background load affect all of
 * them alike. Each has its own load generator process, and ratios compare samples of the same round. Not thread-safe.
 */
final class InterleavedBenchmarkRunner implements AutoCloseable {
    private static final int SLICE_SECONDS = 2;

    private final BenchmarkRun run;
    private final List<Integer> concurrencyLevels;
    private final Map<String, LoadGeneratorProcess> generators = new LinkedHashMap<>();
    private final List<ThroughputSample> samples = new ArrayList<>();

    /** The throughput and latency of one system in one round. */
    record ThroughputSample(
            int round,
            String system,
            int inFlight,
            double opsPerSecond,
            double p50Millis,
            double p99Millis,
            long failed,
            double loadAverage) {}

    record BenchmarkResult(String machine, String etcdVersion, int seconds, List<ThroughputSample> samples) {}

    InterleavedBenchmarkRunner(BenchmarkRun run, List<Integer> concurrencyLevels) {
        this.run = run;
        this.concurrencyLevels = List.copyOf(concurrencyLevels);
    }

    /** Starts a load generator for a cluster under test. See {@link LoadGeneratorMain#main} for the arguments. */
    void addSystem(String system, String... arguments) throws IOException {
        Path log = run.workDirectory().resolve(system + "-client.log");
        generators.put(system, LoadGeneratorProcess.start(log, List.of(arguments)));
    }

    void measure(int rounds, int seconds, int warmupSeconds) throws IOException {
        for (LoadGeneratorProcess generator : generators.values()) {
            for (int concurrency : concurrencyLevels) {
                var unused = generator.run(concurrency, warmupSeconds * 1000L / concurrencyLevels.size());
            }
        }
        List<String> order = new ArrayList<>(generators.keySet());
        for (int round = 1; round <= rounds; round++) {
            for (int concurrency : concurrencyLevels) {
                measure(round, concurrency, Math.max(1, seconds / SLICE_SECONDS), order);
            }
        }
    }

    /** Runs one benchmark round for all systems. They take turns in time slices, and the order rotates. */
    private void measure(int round, int concurrency, int slices, List<String> order) throws IOException {
        Map<String, LoadGeneratorMain.Measurement> totals = new LinkedHashMap<>();
        for (int slice = 0; slice < slices; slice++) {
            for (String system : order) {
                LoadGeneratorMain.Measurement measurement = generator(system).run(concurrency, SLICE_SECONDS * 1000L);
                totals.merge(system, measurement, LoadGeneratorMain.Measurement::plus);
            }
            order.add(order.remove(0));
        }
        for (String system : generators.keySet()) {
            LoadGeneratorMain.Measurement total = Objects.requireNonNull(totals.get(system));
            ThroughputSample sample = new ThroughputSample(
                    round,
                    system,
                    concurrency,
                    total.opsPerSecond(),
                    total.latencyMillis(50),
                    total.latencyMillis(99),
                    total.failures(),
                    run.sampleLoadAverage());
            samples.add(sample);
            BenchmarkRun.print(
                    "round %d, %2d in flight, %-12s %8.0f/s  p50 %6.2f ms  p99 %6.2f ms  failed %d  loadavg %.1f",
                    round,
                    concurrency,
                    system,
                    sample.opsPerSecond(),
                    sample.p50Millis(),
                    sample.p99Millis(),
                    sample.failed(),
                    sample.loadAverage());
        }
    }

    private LoadGeneratorProcess generator(String system) {
        return Objects.requireNonNull(generators.get(system));
    }

    /**
     * Returns a table of the benchmark results. It shows each system's median throughput and latency, and its ratio to
     * each baseline system.
     */
    MarkdownTable table(String unit, List<String> baselines) {
        List<String> headings = new ArrayList<>(
                List.of("system", "in flight", unit + "/s", "min", "max", "p50 ms", "p99 ms", "failed"));
        baselines.forEach(baseline -> headings.add("x " + baseline));
        MarkdownTable table = new MarkdownTable(headings.toArray(String[]::new));
        for (int concurrency : concurrencyLevels) {
            generators.keySet().forEach(system -> table.addRow(row(system, concurrency, baselines)));
        }
        return table;
    }

    private Object[] row(String system, int concurrency, List<String> baselines) {
        List<ThroughputSample> systemSamples = samplesOf(system, concurrency);
        List<Double> rates =
                systemSamples.stream().map(ThroughputSample::opsPerSecond).toList();
        List<String> cells = new ArrayList<>(List.of(
                system,
                Integer.toString(concurrency),
                format("%.0f", median(rates)),
                format("%.0f", BenchmarkRun.min(rates)),
                format("%.0f", BenchmarkRun.max(rates)),
                format("%.2f", median(systemSamples, ThroughputSample::p50Millis)),
                format("%.2f", median(systemSamples, ThroughputSample::p99Millis)),
                Long.toString(systemSamples.stream()
                        .mapToLong(ThroughputSample::failed)
                        .sum())));
        baselines.forEach(baseline ->
                cells.add(format("%.3g", medianRatio(systemSamples, samplesOf(baseline, concurrency)))));
        return cells.toArray(String[]::new);
    }

    void writeResults(int seconds) throws IOException {
        run.writeResults(new BenchmarkResult(run.describeMachine(), BenchmarkCluster.etcdVersion(), seconds, samples));
    }

    private List<ThroughputSample> samplesOf(String system, int concurrency) {
        return samples.stream()
                .filter(sample -> sample.system().equals(system) && sample.inFlight() == concurrency)
                .toList();
    }

    private static double medianRatio(List<ThroughputSample> systemSamples, List<ThroughputSample> baselineSamples) {
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < systemSamples.size(); i++) {
            ratios.add(
                    systemSamples.get(i).opsPerSecond() / baselineSamples.get(i).opsPerSecond());
        }
        return median(ratios);
    }

    @Override
    public void close() {
        generators.values().forEach(LoadGeneratorProcess::close);
    }
}
