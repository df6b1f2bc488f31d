package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.NamespaceBenchmarkCluster.clusterBuilder;

import io.wgfabric.scale.bench.member.RaftBenchmarkNodeMain;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.machine.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Measures how long writes are unavailable when one member is silently partitioned from the network. All its packets
 * are dropped and no connection is closed. Compares the fabric's Raft log with etcd at its default timings (100 ms
 * heartbeat, 1000 ms election timeout). Each cluster has a {@link WriteAvailabilityProbeMain}, and both lose a member
 * at the same moment. The partition heals once the other members have closed their connections and both clusters
 * accept writes again.
 */
public final class PartitionWriteOutageBenchmark {
    /** How long writes must keep succeeding for a cluster to count as stable. It spans a burst of writes. */
    private static final long STEADY_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The role of the member to isolate. */
    private enum IsolatedMemberRole {
        LEADER("leader"),
        FOLLOWER("follower");

        private final String label;

        IsolatedMemberRole(String label) {
            this.label = label;
        }

        int select(NamespaceBenchmarkCluster cluster) {
            int leader = cluster.leader();
            return this == LEADER ? leader : (leader + 1) % cluster.size();
        }
    }

    /**
     * The result of isolating one cluster member. Holds the longest write outage during the isolation and the longest
     * during the catch-up afterwards.
     */
    record IsolationSample(
            int members,
            String system,
            String victim,
            int round,
            double isolatedGapMillis,
            double recoveryGapMillis,
            boolean recovered,
            double loadAverage) {
        double maxGapSeconds() {
            return Math.max(isolatedGapMillis, recoveryGapMillis) / 1000;
        }
    }

    record BenchmarkResult(String machine, String etcdVersion, List<IsolationSample> samples) {}

    private final BenchmarkRun run;
    private final List<IsolationSample> samples = new ArrayList<>();

    private PartitionWriteOutageBenchmark(BenchmarkRun run) {
        this.run = run;
    }

    /**
     * Runs the benchmark. For each cluster size in {@code -Dbench.members}, it runs {@code -Dbench.rounds} trials per
     * role of the isolated member.
     */
    public static void main(String[] arguments) throws Exception {
        long startNanos = System.nanoTime();
        int rounds = BenchmarkRun.intOption("rounds", 20);
        String members = System.getProperty("bench.members", "3,5");
        List<Integer> sizes =
                Arrays.stream(members.split(",", -1)).map(Integer::parseInt).toList();
        try (BenchmarkRun run = BenchmarkRun.begin("isolation")) {
            PartitionWriteOutageBenchmark benchmark = new PartitionWriteOutageBenchmark(run);
            for (int size : sizes) {
                try (BenchmarkCluster fabric =
                                BenchmarkCluster.start(run, clusterBuilder(size), RaftBenchmarkNodeMain.class);
                        BenchmarkCluster etcd = BenchmarkCluster.startEtcd(run, clusterBuilder(size))) {
                    Map<String, NamespaceBenchmarkCluster> systems = new LinkedHashMap<>();
                    systems.put("fabric", new NamespaceBenchmarkCluster(fabric));
                    systems.put("etcd", new NamespaceBenchmarkCluster(etcd));
                    benchmark.measure(systems, rounds);
                }
            }
            benchmark.report(sizes);
            BenchmarkRun.print("Total time: %.0f s", (System.nanoTime() - startNanos) / 1e9);
        }
    }

    private void measure(Map<String, NamespaceBenchmarkCluster> systems, int rounds) throws InterruptedException {
        for (int round = 1; round <= rounds; round++) {
            for (IsolatedMemberRole victim : IsolatedMemberRole.values()) {
                List<IsolationTrial> trials = new ArrayList<>();
                systems.forEach(
                        (system, cluster) -> trials.add(new IsolationTrial(system, cluster, victim.select(cluster))));
                trials.forEach(IsolationTrial::isolate);
                Await.poll(TIMEOUT, () -> trials.stream().allMatch(IsolationTrial::isSteady));
                trials.forEach(IsolationTrial::heal);
                Await.poll(TIMEOUT, () -> trials.stream().allMatch(IsolationTrial::isRecovered));
                for (IsolationTrial trial : trials) {
                    recordSample(trial.toSample(victim, round, run.sampleLoadAverage()));
                    trial.restartIfUnhealthy();
                }
            }
        }
    }

    private void recordSample(IsolationSample sample) {
        samples.add(sample);
        BenchmarkRun.print(
                "round %2d  %d servers  %-6s  isolated: %-32s  write outage: %6.0f ms,"
                        + " after reconnecting: %6.0f ms  load average %.1f%s",
                sample.round(),
                sample.members(),
                sample.system(),
                sample.victim(),
                sample.isolatedGapMillis(),
                sample.recoveryGapMillis(),
                sample.loadAverage(),
                sample.recovered() ? "" : "  DID NOT RECOVER, restarting the cluster");
    }

    /** One trial that cuts a cluster member off from the network and then reconnects it. */
    private static final class IsolationTrial {
        private final String system;
        private final NamespaceBenchmarkCluster cluster;
        private final int victim;
        private long isolatedAtNanos;
        private long healedAtNanos;
        private long appliedIndexAtHeal;
        private double isolatedGapMillis;

        IsolationTrial(String system, NamespaceBenchmarkCluster cluster, int victim) {
            this.system = system;
            this.cluster = cluster;
            this.victim = victim;
        }

        void isolate() {
            isolatedAtNanos = System.nanoTime();
            cluster.setIsolated(victim, true);
        }

        /** Returns whether the other members have detected the partition and writes have been succeeding steadily. */
        boolean isSteady() {
            WriteAvailabilityLogParser log = cluster.probeLog();
            boolean detected = system.equals("etcd")
                    || IntStream.range(0, cluster.size())
                            .filter(i -> i != victim)
                            .allMatch(i -> log.status(i).connected() < cluster.size());
            return detected
                    && log.lastAckNanos(0) - isolatedAtNanos > STEADY_NANOS
                    && log.maxGapMillis(0, System.nanoTime() - STEADY_NANOS) < 300;
        }

        void heal() {
            isolatedGapMillis = maxGapMillisSince(isolatedAtNanos);
            appliedIndexAtHeal = cluster.probeLog().highestAppliedIndex();
            healedAtNanos = System.nanoTime();
            cluster.setIsolated(victim, false);
        }

        boolean isRecovered() {
            return cluster.isConverged(healedAtNanos, appliedIndexAtHeal);
        }

        private double maxGapMillisSince(long sinceNanos) {
            WriteAvailabilityLogParser log = cluster.probeLog();
            return Math.max(log.maxGapMillis(0, sinceNanos), (System.nanoTime() - log.lastAckNanos(0)) / 1e6);
        }

        IsolationSample toSample(IsolatedMemberRole role, int round, double loadAverage) {
            double recoveryGap = maxGapMillisSince(healedAtNanos);
            return new IsolationSample(
                    cluster.size(),
                    system,
                    role.label,
                    round,
                    isolatedGapMillis,
                    recoveryGap,
                    isRecovered(),
                    loadAverage);
        }

        void restartIfUnhealthy() throws InterruptedException {
            if (isRecovered()) {
                return;
            }
            for (int i = 0; i < cluster.size(); i++) {
                cluster.node(i).kill();
            }
            for (int i = 0; i < cluster.size(); i++) {
                cluster.node(i).restart();
            }
            cluster.awaitConverged();
        }
    }

    private void report(List<Integer> sizes) throws IOException {
        MarkdownTable table = new MarkdownTable(
                "members", "isolated", "rounds", "fabric median, s", "fabric max, s", "etcd median, s", "etcd max, s");
        for (int size : sizes) {
            for (IsolatedMemberRole victim : IsolatedMemberRole.values()) {
                List<Double> fabric = gaps(size, victim, "fabric");
                List<Double> etcd = gaps(size, victim, "etcd");
                table.addRow(
                        Integer.toString(size),
                        victim.label,
                        Integer.toString(fabric.size()),
                        formatSeconds(BenchmarkRun.median(fabric)),
                        formatSeconds(BenchmarkRun.max(fabric)),
                        formatSeconds(BenchmarkRun.median(etcd)),
                        formatSeconds(BenchmarkRun.max(etcd)));
            }
        }
        run.printTable(table);
        BenchmarkRun.print(
                "Each value is the longest write outage caused by disconnecting and reconnecting one server. %s",
                run.describeMachine());
        run.writeResults(new BenchmarkResult(run.describeMachine(), BenchmarkCluster.etcdVersion(), samples));
    }

    private List<Double> gaps(int size, IsolatedMemberRole victim, String system) {
        return samples.stream()
                .filter(sample -> sample.members() == size
                        && sample.victim().equals(victim.label)
                        && sample.system().equals(system))
                .map(IsolationSample::maxGapSeconds)
                .toList();
    }

    private static String formatSeconds(double seconds) {
        return String.format(Locale.ROOT, "%.2f", seconds);
    }
}
