package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkRun.format;
import static io.wgfabric.scale.bench.NamespaceBenchmarkCluster.clusterBuilder;

import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.RaftBenchmarkNodeMain;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * Measures the longest pause between acknowledged writes during a fault, and during the recovery from it. The client
 * is a {@link WriteAvailabilityProbeMain}, so a pause includes the time that a client needs to find a working member.
 * The benchmark fails if writes do not resume, or if the cluster does not recover. Requires root.
 *
 * <ul>
 *   <li>{@code -Dbench.scenarios=failures,partitions,state}: {@code failures} kills, stops or isolates one member,
 *       and does the same to etcd at its default timings (100 ms heartbeat, 1000 ms election timeout). {@code
 *       partitions} runs every {@link PartitionPattern}. {@code state} transfers 20 MB of state to a member
 *   <li>{@code -Dbench.members=3,5}: the cluster sizes
 *   <li>{@code -Dbench.rounds=5}: how often each fault is injected
 *   <li>{@code -Dbench.seconds=5}: the minimum duration of a fault
 * </ul>
 */
public final class WriteAvailabilityBenchmark {
    private static final int STATE_BYTES = 20_000_000;
    private static final int LARGE_VALUE_BYTES = 8192;

    /** Larger values would by themselves fill half of the slow link. */
    private static final int SMALL_VALUE_BYTES = 512;

    /**
     * A fault and its repair. Both act on a cluster and on the index of the member that was the leader before the
     * fault.
     */
    private record Fault(
            String name,
            BiConsumer<NamespaceBenchmarkCluster, Integer> inject,
            BiConsumer<NamespaceBenchmarkCluster, Integer> repair) {}

    private static final List<Fault> FAILURES = List.of(
            new Fault(
                    "leader killed",
                    (cluster, leader) -> cluster.node(leader).kill(),
                    (cluster, leader) -> cluster.node(leader).restart()),
            new Fault(
                    "leader stopped with SIGSTOP",
                    (cluster, leader) -> cluster.node(leader).pause(),
                    (cluster, leader) -> cluster.node(leader).unpause()),
            new Fault(
                    "leader isolated",
                    (cluster, leader) -> cluster.setIsolated(leader, true),
                    (cluster, leader) -> cluster.setIsolated(leader, false)),
            new Fault(
                    "follower isolated",
                    (cluster, leader) -> cluster.setIsolated(leader + 1, true),
                    (cluster, leader) -> cluster.setIsolated(leader + 1, false)));

    private static final List<Fault> STATE_TRANSFERS = List.of(
            new Fault(
                    "leader leaves; a new member joins",
                    (cluster, leader) -> {
                        cluster.administer(leader + 1, "remove " + BenchmarkMemberConfig.id(leader));
                        cluster.node(leader).kill();
                        cluster.node(leader).wipe();
                        cluster.compactLogs();
                    },
                    (cluster, leader) -> {
                        cluster.node(leader).restart();
                        cluster.administer(leader + 1, "add " + BenchmarkMemberConfig.id(leader));
                    }),
            new Fault(
                    "follower killed; it catches up over 10 Mbit/s",
                    (cluster, leader) -> {
                        cluster.node(leader + 1).kill();
                        cluster.compactLogs();
                    },
                    (cluster, leader) -> {
                        cluster.limitDownlink(leader + 1, 10);
                        cluster.node(leader + 1).restart();
                        cluster.awaitConverged();
                        cluster.limitDownlink(leader + 1, 10_000);
                    }));

    /** One fault. {@code recoverySeconds} ends when all members have caught up, and includes the start of a JVM. */
    record Sample(
            String system,
            int members,
            String fault,
            double faultPauseSeconds,
            double recoveryPauseSeconds,
            double recoverySeconds,
            double loadAverage) {}

    record BenchmarkResult(String machine, List<Sample> samples) {}

    private final BenchmarkRun run;
    private final List<Sample> samples = new ArrayList<>();

    private WriteAvailabilityBenchmark(BenchmarkRun run) {
        this.run = run;
    }

    public static void main(String[] arguments) throws IOException {
        String scenarios = System.getProperty("bench.scenarios", "failures,partitions,state");
        try (BenchmarkRun run = BenchmarkRun.begin("availability")) {
            var benchmark = new WriteAvailabilityBenchmark(run);
            for (String size : System.getProperty("bench.members", "3,5").split(",", -1)) {
                for (String scenario : scenarios.split(",", -1)) {
                    benchmark.runScenario(scenario, Integer.parseInt(size));
                }
            }
            benchmark.report();
        }
    }

    private void runScenario(String scenario, int size) throws IOException {
        switch (scenario) {
            case "failures" -> {
                measure(startLog(size, 0), LARGE_VALUE_BYTES, FAILURES);
                measure(BenchmarkCluster.startEtcd(run, clusterBuilder(size)), LARGE_VALUE_BYTES, FAILURES);
            }
            case "partitions" -> measure(startLog(size, 0), LARGE_VALUE_BYTES, partitions(size));
            case "state" -> measure(startLog(size, STATE_BYTES), SMALL_VALUE_BYTES, STATE_TRANSFERS);
            default -> throw new IllegalArgumentException("-Dbench.scenarios must list failures, partitions or state");
        }
    }

    private BenchmarkCluster startLog(int size, int stateBytes) throws IOException {
        String option = "-D" + RaftBenchmarkNodeMain.STATE_BYTES_PROPERTY + "=" + stateBytes;
        return BenchmarkCluster.start(run, clusterBuilder(size), RaftBenchmarkNodeMain.class, option);
    }

    private static List<Fault> partitions(int size) {
        return PartitionPattern.all(size).stream()
                .map(pattern -> new Fault(
                        "links cut: " + pattern,
                        (cluster, leader) -> cluster.setPartitioned(pattern, leader, true),
                        (cluster, leader) -> cluster.setPartitioned(pattern, leader, false)))
                .toList();
    }

    private void measure(BenchmarkCluster members, int valueBytes, List<Fault> faults) {
        try (members) {
            var cluster = new NamespaceBenchmarkCluster(members, valueBytes);
            for (int round = 0; round < BenchmarkRun.intOption("rounds", 5); round++) {
                for (Fault fault : faults) {
                    samples.add(measure(members.isEtcd() ? "etcd" : "fabric", cluster, fault));
                }
            }
        }
    }

    private Sample measure(String system, NamespaceBenchmarkCluster cluster, Fault fault) {
        int leader = cluster.leader();
        long injectedNanos = System.nanoTime();
        fault.inject().accept(cluster, leader);
        Await.sleep(Duration.ofSeconds(BenchmarkRun.intOption("seconds", 5)));
        Await.until(system + " to accept writes despite the fault '" + fault.name() + "'", cluster::isSteady);
        double faultPause = cluster.longestPauseSeconds(injectedNanos);

        long repairedNanos = System.nanoTime();
        fault.repair().accept(cluster, leader);
        cluster.awaitConverged();
        double recovery = (System.nanoTime() - repairedNanos) / 1e9;
        double recoveryPause = cluster.longestPauseSeconds(repairedNanos);
        BenchmarkRun.print(
                "%s, %d members, %s: pause %.2f s; recovery took %.1f s with a pause of %.2f s",
                system, cluster.size(), fault.name(), faultPause, recovery, recoveryPause);
        return new Sample(
                system, cluster.size(), fault.name(), faultPause, recoveryPause, recovery, run.sampleLoadAverage());
    }

    private void report() throws IOException {
        var table = new MarkdownTable(
                "system", "members", "fault", "pause in the fault, s", "pause in recovery, s", "recovery, s");
        Map<List<Object>, List<Sample>> rows = samples.stream()
                .collect(Collectors.groupingBy(
                        sample -> List.of(sample.system(), sample.members(), sample.fault()),
                        LinkedHashMap::new,
                        Collectors.toList()));
        rows.forEach((key, row) -> table.addRow(
                key.get(0),
                key.get(1),
                key.get(2),
                summarize(row, Sample::faultPauseSeconds),
                summarize(row, Sample::recoveryPauseSeconds),
                summarize(row, Sample::recoverySeconds)));
        run.report(table, new BenchmarkResult(run.describeMachine(), samples));
    }

    private static String summarize(List<Sample> row, ToDoubleFunction<Sample> metric) {
        List<Double> values = row.stream().map(metric::applyAsDouble).toList();
        return format("median %.2f, worst %.2f", BenchmarkRun.median(values), BenchmarkRun.max(values));
    }
}
