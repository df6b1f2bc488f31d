package io.wgfabric.scale.bench;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.state.MeshSettings;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.cli.cds.CdsTrainingRun;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Command.SetHub;
import io.wgfabric.core.internal.command.Command.SetMeshSettings;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.service.DefaultEmbeddedFabric;
import io.wgfabric.core.internal.state.InternalCommand.AdvertiseRoutes;
import io.wgfabric.jgroups.internal.JGroupsReplicatedLog;
import io.wgfabric.jgroups.internal.StoppedRaftLog;
import io.wgfabric.jgroups.internal.transport.TcpNetwork;
import io.wgfabric.scale.agents.SimulatedNodeCredentials;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;

/**
 * Measures a manager's resource usage. Covers heap usage per node, snapshot size and duration, command latency during a
 * snapshot, and restart time. Uses the embedded API on a single-member log with a real disk and no watch streams.
 */
public final class ManagerFootprintBenchmark {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/10"), Prefix.parse("fd77:1::/48"));
    private static final Bytes SEALING_KEY = Bytes.of(new byte[32]);
    private static final Actor ACTOR = Actor.application("bench");
    private static final String CLUSTER = "bench-footprint";
    private static final int FIRST_PORT = 51_820;
    private static final int MAX_IN_FLIGHT = 64;
    private static final Duration BASELINE_PERIOD = Duration.ofSeconds(3);

    record BenchmarkResult(
            String machine,
            int members,
            double heapKibPerMember,
            long snapshotBytes,
            List<Double> snapshotMillis,
            List<Double> maxCommandMillis,
            List<Double> baselineMaxCommandMillis,
            List<Double> startMillis) {}

    private final Path directory;
    private int requestCount;

    private ManagerFootprintBenchmark(Path directory) {
        this.directory = directory;
    }

    /**
     * Runs the benchmark. {@code -Dbench.members} sets the number of nodes, and {@code -Dbench.rounds} the number of
     * snapshots and restarts.
     */
    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0) {
            runRestartedManager(Path.of(arguments[0]), Integer.parseInt(arguments[1]));
            return;
        }
        try (BenchmarkRun run = BenchmarkRun.begin("footprint")) {
            new ManagerFootprintBenchmark(run.workDirectory().resolve("data"))
                    .measure(run, BenchmarkRun.intOption("members", 10_000));
        }
    }

    /** Opens the log of a single member, which accepts no connections and therefore needs no certificate. */
    private static ReplicatedLog openLog(Path directory) throws IOException, NoSuchAlgorithmException {
        if (!StoppedRaftLog.exists(directory)) {
            StoppedRaftLog.create(directory, CLUSTER, "a", null);
        }
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), CdsTrainingRun.freePort());
        return JGroupsReplicatedLog.builder(directory, CLUSTER, "a")
                .network(new TcpNetwork(address, address, List::of))
                .tls(SSLContext.getDefault(), chain -> Optional.empty())
                .build();
    }

    @SuppressWarnings("SystemOut") // the parent process reads standard output
    private static void runRestartedManager(Path directory, int members) throws Exception {
        try (ReplicatedLog log = openLog(directory);
                DefaultEmbeddedFabric fabric =
                        DefaultEmbeddedFabric.open(log, POOLS, SEALING_KEY, InstantSource.system())) {
            if (fabric.fabric().view().nodes().size() < members) {
                throw new IllegalStateException(
                        "the restarted manager has fewer than the expected " + members + " nodes in its state");
            }
            System.out.println("serves");
        }
    }

    private void measure(BenchmarkRun run, int members) throws Exception {
        int rounds = BenchmarkRun.intOption("rounds", 3);
        List<Double> snapshotMillis = new ArrayList<>();
        List<Double> maxLatencies = new ArrayList<>();
        List<Double> baselineLatencies = new ArrayList<>();
        long heapPerMember;
        long snapshotBytes;
        try (ReplicatedLog log = openLog(directory);
                DefaultEmbeddedFabric fabric =
                        DefaultEmbeddedFabric.open(log, POOLS, SEALING_KEY, InstantSource.system())) {
            JoinRequestGenerator generator = new JoinRequestGenerator(issueToken(fabric));
            configureHubTopology(fabric, generator);
            join(fabric, generator, members / 10);
            long initialHeap = usedHeap();
            join(fabric, generator, members - members / 10);
            heapPerMember = (usedHeap() - initialHeap) / (members - members / 10);
            for (int round = 0; round < rounds; round++) {
                run.sampleLoadAverage();
                baselineLatencies.add(maxCommandLatencyMillis(fabric, delay(BASELINE_PERIOD)));
                long startNanos = System.nanoTime();
                CompletableFuture<?> snapshot = log.snapshot().toCompletableFuture();
                CompletableFuture<Long> snapshotNanos = snapshot.thenApply(done -> System.nanoTime() - startNanos);
                maxLatencies.add(maxCommandLatencyMillis(fabric, snapshot));
                snapshotMillis.add(snapshotNanos.join() / 1e6);
            }
            snapshotBytes = log.snapshotBytes();
        }
        List<String> jvmOptions = new ArrayList<>(List.of("-XX:+UseSerialGC", "-Xmx256m"));
        JavaCommandLineBuilder.ensureCdsArchive();
        List<Double> startMillis = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            startMillis.add(measureRestart(run, members, jvmOptions));
        }
        BenchmarkResult result = new BenchmarkResult(
                run.describeMachine(),
                members,
                heapPerMember / 1024.0,
                snapshotBytes,
                snapshotMillis,
                maxLatencies,
                baselineLatencies,
                startMillis);
        MarkdownTable table = new MarkdownTable("metric (" + members + " nodes)", "median", "max");
        table.addRow("heap per node, KiB", format(result.heapKibPerMember()), "");
        table.addRow("snapshot size, MiB", format(snapshotBytes / 1048576.0), "");
        addRow(table, "snapshot write time, ms", snapshotMillis);
        addRow(table, "max command latency during the snapshot, ms", maxLatencies);
        addRow(table, "max command latency before the snapshot, ms", baselineLatencies);
        addRow(table, "restart time until all nodes are loaded, ms", startMillis);
        run.report(table, result);
    }

    private static void addRow(MarkdownTable table, String name, List<Double> samples) {
        table.addRow(name, format(BenchmarkRun.median(samples)), format(BenchmarkRun.max(samples)));
    }

    private static String format(double value) {
        return String.format(Locale.ROOT, "%,.1f", value);
    }

    private static String issueToken(DefaultEmbeddedFabric fabric) {
        return fabric.tokens()
                .issue(
                        ACTOR,
                        new RequestId("bench-token"),
                        CreateTokenRequest.of(NodeRole.PEER, Duration.ofHours(6), 0))
                .toCompletableFuture()
                .join()
                .text();
    }

    /** Switches to the hub-and-spoke topology. Join latency then does not grow with the number of nodes. */
    private void configureHubTopology(DefaultEmbeddedFabric fabric, JoinRequestGenerator generator) {
        NodeId hub = fabric.admission()
                .join(generator.next(SimulatedNodeCredentials.endpoints(1, FIRST_PORT)), "127.0.0.1")
                .toCompletableFuture()
                .join()
                .node()
                .id();
        submit(fabric, new AdvertiseRoutes(hub, POOLS));
        submit(fabric, new SetHub(hub, true));
        submit(fabric, new SetMeshSettings(new MeshSettings(Topology.HUB, null)));
    }

    private void submit(DefaultEmbeddedFabric fabric, Command command) {
        var unused = fabric.fabric()
                .submit(ACTOR, new RequestId("bench-" + requestCount++), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    private static void join(DefaultEmbeddedFabric fabric, JoinRequestGenerator generator, int count)
            throws InterruptedException {
        Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
        AtomicReference<Throwable> failure = new AtomicReference<>();
        for (int i = 0; i < count; i++) {
            permits.acquire();
            var unused = fabric.admission().join(generator.next(), "127.0.0.1").whenComplete((response, error) -> {
                if (error != null) {
                    failure.compareAndSet(null, error);
                }
                permits.release();
            });
        }
        permits.acquire(MAX_IN_FLIGHT);
        Throwable error = failure.get();
        if (error != null) {
            throw new IllegalStateException("failed to join a node", error);
        }
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static CompletableFuture<?> delay(Duration duration) {
        return new CompletableFuture<>().completeOnTimeout(null, duration.toMillis(), TimeUnit.MILLISECONDS);
    }

    private double maxCommandLatencyMillis(DefaultEmbeddedFabric fabric, CompletableFuture<?> until) {
        long maxNanos = 0;
        while (!until.isDone()) {
            long startNanos = System.nanoTime();
            submit(fabric, new SetMeshSettings(new MeshSettings(Topology.HUB, null)));
            maxNanos = Math.max(maxNanos, System.nanoTime() - startNanos);
        }
        return maxNanos / 1e6;
    }

    private double measureRestart(BenchmarkRun run, int members, List<String> jvmOptions) throws IOException {
        // The CDS archive covers the leading JARs on the class path, and this class may be in a directory.

        List<String> command = JavaCommandLineBuilder.forMainClass(
                jvmOptions, ManagerFootprintBenchmark.class, List.of(directory.toString(), Integer.toString(members)));
        Path log = run.workDirectory().resolve("start.log");
        long startNanos = System.nanoTime();
        Process child = ExternalCommandRunner.startPiped(Map.of(), log, command);
        try (BufferedReader reader = child.inputReader(StandardCharsets.UTF_8)) {
            if (reader.lines().noneMatch("serves"::equals)) {
                throw new IllegalStateException("manager process failed to start; see " + log);
            }
            return (System.nanoTime() - startNanos) / 1e6;
        }
    }
}
