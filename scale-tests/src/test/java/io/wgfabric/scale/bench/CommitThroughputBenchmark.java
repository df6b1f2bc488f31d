package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkCluster.loopbackBuilder;

import io.wgfabric.scale.bench.member.JGroupsRaftMemberMain;
import io.wgfabric.scale.bench.member.RaftBenchmarkNodeMain;
import java.util.List;

/**
 * Compares the commit throughput of the replicated log, stock jgroups-raft and etcd, with three members each. All
 * fsync before acknowledging and use mutual TLS between members. The client is a separate process that writes 128-byte values
 * to the leader over plaintext loopback, with 1 and 64 requests in flight.
 *
 * <p>The systems are not identical: the first two share a minimal TCP server and replicate a counter, whereas etcd is
 * called through gRPC and jetcd and keeps a multi-version store. They run side by side and are measured in interleaved
 * 2 s slices, so background load affects all alike. Ratios compare samples of the same round.
 */
public final class CommitThroughputBenchmark {
    private static final String UPSTREAM = "stock jgroups-raft";
    private static final String ETCD = "etcd";

    private CommitThroughputBenchmark() {}

    /** Runs the benchmark. Options: {@code -Dbench.rounds}, {@code -Dbench.seconds}, {@code -Dbench.warmup}. */
    public static void main(String[] arguments) throws Exception {
        int seconds = BenchmarkRun.intOption("seconds", 10);
        try (BenchmarkRun run = BenchmarkRun.begin("commits");
                BenchmarkCluster fabric = BenchmarkCluster.start(run, loopbackBuilder(), RaftBenchmarkNodeMain.class);
                BenchmarkCluster upstream =
                        BenchmarkCluster.start(run, loopbackBuilder(), JGroupsRaftMemberMain.class);
                BenchmarkCluster etcd = BenchmarkCluster.startEtcd(run, loopbackBuilder());
                InterleavedBenchmarkRunner runner = new InterleavedBenchmarkRunner(run, List.of(1, 64))) {
            runner.addSystem("fabric", "front", fabric.leaderAddress());
            runner.addSystem(UPSTREAM, "front", upstream.leaderAddress());
            runner.addSystem(ETCD, "etcd", etcd.leaderAddress());
            runner.measure(BenchmarkRun.intOption("rounds", 5), seconds, BenchmarkRun.intOption("warmup", 10));
            run.printTable(runner.table("commits", List.of(UPSTREAM, ETCD)));
            BenchmarkRun.print(
                    "Results are medians of %d s rounds. Writes use fsync. Only server-to-server traffic uses TLS."
                            + " The compared systems take turns every 2 s. %s",
                    seconds, run.describeMachine());
            runner.writeResults(seconds);
        }
    }
}
