package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkCluster.loopbackBuilder;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.IntSupplier;

/**
 * Measures how long a client is blocked when the leader is killed with {@code kill -9}. Compares three standalone
 * managers and the agent's join client with etcd at its default timings (100 ms heartbeat, 1000 ms election timeout)
 * and a client that puts values. Each client sends one request at a time with 10 ms of think time, and retries a failed
 * request on the next member immediately. The outage is the longest gap between consecutive acknowledgments around the
 * kill.
 *
 * <p>The systems are measured alternately. The client is connected to the leader for half of the kills, and to a
 * forwarding follower for the rest. A join does more than a put: keys, a certificate, a signed netmap, and TLS where
 * etcd's client uses plaintext. The etcd client's 250 ms attempt timeout favors etcd, whose followers leave a put
 * forwarded to a dead leader pending for 7 s. The join client uses the agent's 12 s timeout, because a follower retries
 * on the new leader itself.
 */
public final class LeaderFailoverBenchmark {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int STEADY_STATE_ACKS = 20;
    private static final long OBSERVATION_NANOS = 2_500_000_000L;

    private final BenchmarkRun run;
    private final Random random = new Random();
    private final List<FailoverSample> samples = new ArrayList<>();

    private LeaderFailoverBenchmark(BenchmarkRun run) {
        this.run = run;
    }

    /** A benchmarked cluster and its client. {@code awaitRecovery} blocks until a restarted member votes again. */
    private record SystemUnderTest(
            FabricCluster cluster, IntSupplier leader, Runnable awaitRecovery, FailoverClientProcess client) {}

    record FailoverSample(
            int kill,
            String system,
            String connectedTo,
            double outageMillis,
            double baselineGapMillis,
            double loadAverage) {}

    record BenchmarkResult(String machine, String etcdVersion, List<FailoverSample> samples) {}

    /** Runs the benchmark. {@code -Dbench.kills} is the number of kills per system (default 20). */
    public static void main(String[] arguments) throws Exception {
        int kills = BenchmarkRun.intOption("kills", 20);
        List<String> jvmOptions = List.of("-Xms256m", "-Xmx256m");
        try (BenchmarkRun run = BenchmarkRun.begin("outages");
                FabricCluster fabric =
                        loopbackBuilder().withJvmOptions(jvmOptions).start();
                BenchmarkCluster etcd = BenchmarkCluster.startEtcd(run, loopbackBuilder());
                FailoverClientProcess joinClient = FailoverClientProcess.start(
                        run.workDirectory().resolve("joins.log"),
                        List.of("join", fabric.createToken(NodeRole.PEER, 0).text()));
                FailoverClientProcess putClient = FailoverClientProcess.start(
                        run.workDirectory().resolve("puts.log"),
                        ExternalCommandRunner.args("put", etcd.clientAddresses()))) {
            IntSupplier fabricLeader = () -> {
                var status = fabric.restClient().sendWithRetry("GET", "/v1/status", null);
                return fabric.managers()
                        .indexOf(fabric.node(status.at("/leader/name").asString()));
            };
            IntSupplier etcdLeader = () -> etcd.clientAddresses().indexOf(etcd.leaderAddress());
            Map<String, SystemUnderTest> targets = new LinkedHashMap<>();
            targets.put("fabric", new SystemUnderTest(fabric, fabricLeader, () -> resetCluster(fabric), joinClient));
            targets.put("etcd", new SystemUnderTest(etcd.cluster, etcdLeader, etcd::leaderAddress, putClient));
            new LeaderFailoverBenchmark(run).measure(targets, kills);
        }
    }

    private void measure(Map<String, SystemUnderTest> targets, int kills) throws IOException, InterruptedException {
        for (int kill = 1; kill <= kills; kill++) {
            for (Map.Entry<String, SystemUnderTest> target : targets.entrySet()) {
                FailoverSample sample = killLeader(kill, target.getKey(), target.getValue());
                samples.add(sample);
                BenchmarkRun.print(
                        "Trial %2d: killing the %-6s leader stalled a client of the %-8s for %6.0f ms"
                                + " (normal pause %.0f ms, load average %.1f)",
                        kill,
                        sample.system(),
                        sample.connectedTo(),
                        sample.outageMillis(),
                        sample.baselineGapMillis(),
                        sample.loadAverage());
            }
        }
        report(targets);
    }

    private FailoverSample killLeader(int iteration, String system, SystemUnderTest target)
            throws IOException, InterruptedException {
        FailoverClientProcess client = target.client();
        int leader = target.leader().getAsInt();
        boolean connectToLeader = iteration % 2 == 1;
        client.sendCommand("prefer " + (connectToLeader ? leader : (leader + 1) % BenchmarkCluster.DEFAULT_SIZE));
        client.clear();
        client.sendCommand("go");
        Await.until(
                "the " + system + " client to reach a steady state",
                TIMEOUT,
                () -> client.ackCount() >= STEADY_STATE_ACKS);
        Thread.sleep(random.nextInt(1000));
        double baselineGap = client.medianGapMillis();
        int victim = target.leader().getAsInt();
        long killedAtNanos = System.nanoTime();
        target.cluster().managers().get(victim).kill();
        Await.until(
                "the " + system + " client to recover from the leader kill",
                TIMEOUT,
                () -> System.nanoTime() - killedAtNanos > OBSERVATION_NANOS
                        && client.ackCountSince(killedAtNanos) >= STEADY_STATE_ACKS);
        client.sendCommand("stop");
        double outage = client.maxGapMillis(killedAtNanos);
        double loadAverage = run.sampleLoadAverage();
        target.cluster().managers().get(victim).restart();
        target.awaitRecovery().run();
        String role = victim == leader ? connectToLeader ? "leader" : "follower" : "unknown";
        return new FailoverSample(iteration, system, role, outage, baselineGap, loadAverage);
    }

    private void report(Map<String, SystemUnderTest> targets) throws IOException {
        MarkdownTable table =
                new MarkdownTable("system", "client connected to", "kills", "median, s", "min, s", "max, s");
        for (String system : targets.keySet()) {
            for (String role : List.of("leader", "follower", "any")) {
                List<Double> outages = samples.stream()
                        .filter(sample -> sample.system().equals(system))
                        .filter(sample ->
                                role.equals("any") || sample.connectedTo().equals(role))
                        .map(sample -> sample.outageMillis() / 1000)
                        .toList();
                table.addRow(
                        system,
                        role,
                        Integer.toString(outages.size()),
                        formatSeconds(BenchmarkRun.median(outages)),
                        formatSeconds(BenchmarkRun.min(outages)),
                        formatSeconds(BenchmarkRun.max(outages)));
            }
        }
        run.printTable(table);
        BenchmarkRun.print(
                "Measured on %s; etcd used its default heartbeat and election timeouts", run.describeMachine());
        run.writeResults(new BenchmarkResult(run.describeMachine(), BenchmarkCluster.etcdVersion(), samples));
    }

    private static String formatSeconds(double seconds) {
        return String.format(Locale.ROOT, "%.2f", seconds);
    }

    /**
     * Removes all peers from the cluster. Otherwise, joins would slow down from one leader kill to the next. Waits for
     * the managers to converge first.
     */
    private static void resetCluster(FabricCluster fabric) {
        fabric.awaitConsistentState();
        fabric.runCliJson("node", "list")
                .valueStream()
                .filter(node -> node.path("role").asString().equals("peer"))
                .forEach(node -> fabric.restClient()
                        .sendWithRetry("DELETE", "/v1/nodes/" + node.path("id").asString() + "?keep-token=true", null));
    }
}
