package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkCluster.loopbackBuilder;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.BenchmarkRpcClient;
import io.wgfabric.scale.bench.member.BenchmarkRpcServer;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Measures end-to-end join throughput and compares it with etcd puts. A join verifies the token and counts its use,
 * allocates IPv4 and IPv6 addresses, issues a certificate, signs the netmap and is persisted by a quorum.
 *
 * <p>Each cluster has three members with mutual TLS. The client is a separate process that calls the leader in four
 * modes: HTTPS with a persistent connection, HTTPS with a connection per join, HTTPS to embedded managers on the JDK's
 * HTTP server, and the embedded API behind a plaintext RPC server.
 *
 * <p>The default topology is hub-and-spoke, where a peer's netmap does not grow with the number of peers. With
 * {@code -Dbench.topology=mesh} it does.
 */
public final class JoinThroughputBenchmark {
    private static final String ETCD = "etcd puts";

    private JoinThroughputBenchmark() {}

    /**
     * Runs the benchmark. {@code -Dbench.rounds}, {@code -Dbench.seconds} and {@code -Dbench.warmup} (seconds) set its
     * duration; {@code -Dbench.tier=4} enables the C2 compiler in the managers.
     */
    public static void main(String[] arguments) throws Exception {
        int seconds = BenchmarkRun.intOption("seconds", 6);
        String tier = "-XX:TieredStopAtLevel=" + BenchmarkRun.intOption("tier", 1);
        List<String> jvmOptions = List.of("-XX:+UseSerialGC", "-Xms512m", "-Xmx512m", tier);
        try (BenchmarkRun run = BenchmarkRun.begin("joins");
                ClusterDriver managers =
                        loopbackBuilder().withJvmOptions(jvmOptions).start();
                BenchmarkCluster embedded =
                        BenchmarkCluster.start(run, loopbackBuilder(), JoinBenchmarkManagerMain.class);
                BenchmarkCluster etcd = BenchmarkCluster.startEtcd(run, loopbackBuilder());
                InterleavedBenchmarkRunner runner = new InterleavedBenchmarkRunner(run, List.of(1, 64))) {
            managers.runCliJson("mesh", "set", "--topology", System.getProperty("bench.topology", "hub"));
            String leader = managers.leader().apiAddress();
            String token = managers.createToken(NodeRole.PEER, 0).text();
            runner.addSystem("join, HTTPS keep-alive", "https", leader, token);
            runner.addSystem("join, HTTPS new connection", "connect", leader, token);
            addEmbedded(runner, embedded);
            runner.addSystem(ETCD, "etcd", etcd.leaderAddress());
            runner.measure(BenchmarkRun.intOption("rounds", 3), seconds, BenchmarkRun.intOption("warmup", 6));
            run.printTable(runner.table("ops", List.of(ETCD)));
            BenchmarkRun.print(
                    "Results are medians of %d s rounds. Writes use fsync. Servers use mutual TLS."
                            + " The compared systems take turns every 2 s. %s",
                    seconds, run.describeMachine());
            runner.writeResults(seconds);
        }
    }

    private static void addEmbedded(InterleavedBenchmarkRunner runner, BenchmarkCluster cluster) throws IOException {
        String leader = cluster.leaderAddress();
        try (var rpcClient = new BenchmarkRpcClient(BenchmarkMemberConfig.parseAddress(leader))) {
            String status = rpcClient.call(BenchmarkRpcServer.STATUS, "", Duration.ofSeconds(10));
            String address = leader.replaceFirst(":\\d+$", ":" + JoinBenchmarkManagerMain.PORT);
            runner.addSystem("join, embedded HTTPS", "https", address, status.split(" ", -1)[2]);
        }
        runner.addSystem("join, embedded API", "library", leader);
    }
}
