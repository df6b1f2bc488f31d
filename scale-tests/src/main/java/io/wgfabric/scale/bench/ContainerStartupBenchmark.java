package io.wgfabric.scale.bench;

import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.machine.Durations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Benchmarks the startup of a cluster in containers. It measures the time from starting the first manager until 100
 * peers have joined, and the agents' memory usage at that point. Several builds can be measured alternately. Requires a
 * container engine with each build's images, and the limits that {@code .ci/containers} raises.
 */
public final class ContainerStartupBenchmark {
    private static final double KIB_PER_MIB = 1_024;

    private ContainerStartupBenchmark() {}

    /**
     * The measurements from one start of a container cluster. {@code agentMib} is the median memory usage of the first
     * five agents.
     */
    record RoundResult(String tag, double seconds, double agentMib) {}

    record BenchmarkResult(String machine, List<RoundResult> rounds) {}

    /**
     * Runs the benchmark. {@code -Dbench.tags} is a comma-separated list of image tags; {@code -Dbench.rounds} and
     * {@code -Dbench.peers} set the number of rounds and peers.
     */
    public static void main(String[] arguments) throws IOException {
        List<String> tags = List.of(System.getProperty("bench.tags", "latest").split(",", -1));
        List<RoundResult> rounds = new ArrayList<>();
        try (BenchmarkRun run = BenchmarkRun.begin("containers")) {
            for (int round = 0; round < BenchmarkRun.intOption("rounds", 5); round++) {
                for (String tag : tags) {
                    rounds.add(measure(run, tag));
                }
            }
            MarkdownTable table =
                    new MarkdownTable("image tag", "median time until all joined, s", "median agent RSS, MiB");
            for (String tag : tags) {
                List<RoundResult> tagRounds =
                        rounds.stream().filter(round -> round.tag().equals(tag)).toList();
                table.addRow(tag, median(tagRounds, RoundResult::seconds), median(tagRounds, RoundResult::agentMib));
            }
            run.report(table, new BenchmarkResult(run.describeMachine(), rounds));
        }
    }

    private static RoundResult measure(BenchmarkRun run, String tag) {
        long startNanos = System.nanoTime();
        try (FabricCluster fabric = FabricCluster.of(3, BenchmarkRun.intOption("peers", 100))
                .withEngine(FabricCluster.Engine.DOCKER)
                .withImageTag(tag)
                .start()) {
            double seconds = Durations.since(startNanos).toNanos() / 1e9;
            run.sampleLoadAverage();
            List<Double> residentMib = fabric.peers().stream()
                    .limit(5)
                    .flatMap(peer -> peer.processUsage().stream())
                    .filter(process -> process.name().equals("java"))
                    .map(process -> process.residentKib() / KIB_PER_MIB)
                    .toList();
            RoundResult round = new RoundResult(tag, seconds, BenchmarkRun.median(residentMib));
            BenchmarkRun.print("%s", round);
            return round;
        }
    }

    private static String median(List<RoundResult> rounds, Function<RoundResult, Double> metric) {
        return BenchmarkRun.format("%.1f", BenchmarkRun.median(rounds, metric));
    }
}
