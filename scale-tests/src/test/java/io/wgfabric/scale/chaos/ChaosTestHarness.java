package io.wgfabric.scale.chaos;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.manager.internal.server.ReplicatedLogFactory;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.DebianPackageInstaller;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Runs a cluster with a client workload and consistency checkers for one chaos scenario. */
final class ChaosTestHarness implements AutoCloseable {
    private static final Path SUMMARY_DIRECTORY = Path.of("target", "chaos");
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(90);
    private static final int PROGRESS_INTERVAL_SECONDS = 5;

    /** The maximum duration of a short test run. Short runs take Raft snapshots more often. */
    private static final Duration SHORT_RUN = Duration.ofMinutes(5);

    private static final int SHORT_RUN_SNAPSHOT_ENTRIES = 300;

    /** The number of log entries between Raft snapshots in a long test run. Large states are slow to snapshot. */
    private static final int LONG_RUN_SNAPSHOT_ENTRIES = 5_000;

    /** The approximate size of a log entry of the workload. */
    private static final int ENTRY_BYTES = 400;

    private final String name;
    private final long seed;
    private final long startNanos = System.nanoTime();
    final ChaosCluster cluster;
    final ChaosHistoryRecorder recorder = new ChaosHistoryRecorder();
    final WriteOutageTracker outages;
    final ChaosWorkload workload;
    final AuditLogChecker auditChecker;
    final FinalStateChecker finalChecker;
    private final Map<String, Object> metrics = new LinkedHashMap<>();
    private final ScheduledExecutorService progressScheduler = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "chaos-progress");
        thread.setDaemon(true);
        return thread;
    });
    private volatile Supplier<String> activeFaults = () -> "";

    /** Creates {@code machines} hosts without starting any manager. */
    ChaosTestHarness(String name, int machines, long seed, Duration plannedDuration, Duration thinkTime) {
        this.name = name;
        this.seed = seed;
        System.out.println("==> " + name + ": seed " + seed);
        DebianPackageInstaller.ensureInstalled(
                Map.of("nft", "nftables", "mkfs.ext4", "e2fsprogs"), System.out::println);
        int snapshotEntries =
                plannedDuration.compareTo(SHORT_RUN) <= 0 ? SHORT_RUN_SNAPSHOT_ENTRIES : LONG_RUN_SNAPSHOT_ENTRIES;
        String snapshotOption =
                "-D" + ReplicatedLogFactory.SNAPSHOT_BYTES_PROPERTY + "=" + snapshotEntries * ENTRY_BYTES;
        cluster = new ChaosCluster(ClusterDriver.of(machines, 0)
                .withEngine(FabricCluster.Engine.NETNS)
                .withoutTunnels()
                .withJvmOptions(ExternalCommandRunner.args(JavaCommandLineBuilder.FAST_STARTUP, snapshotOption))
                .startEmpty());
        for (int i = 0; i < machines; i++) {
            LinkFaultInjector.shrinkSendBuffers(
                    cluster.fabric.createNode(NodeRole.MGMT).host());
        }
        outages = new WriteOutageTracker(() -> activeFaults.get());
        workload = new ChaosWorkload(cluster, recorder, outages, seed, plannedDuration, thinkTime);
        auditChecker = new AuditLogChecker(cluster, recorder, seed + 1);
        finalChecker = new FinalStateChecker(cluster, recorder, workload, auditChecker);
    }

    /** Starts the managers and clients, and prints progress every five seconds. */
    void start(int managers, List<NodeDriver> hosts, int clientsPerHost, Supplier<String> faultDescription) {
        activeFaults = faultDescription;
        cluster.bootstrap(managers);
        System.out.printf(
                Locale.ROOT,
                "%s: %d managers ready after %.1f s; logs in %s%n",
                name,
                managers,
                elapsedSeconds(),
                cluster.fabric.logDirectory());
        auditChecker.start();
        workload.start(hosts, clientsPerHost);
        var unused = progressScheduler.scheduleWithFixedDelay(
                this::printProgress, PROGRESS_INTERVAL_SECONDS, PROGRESS_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    void awaitAcknowledged(long count) {
        Await.until(count + " operations to be acknowledged", () -> recorder.ok.sum() >= count);
    }

    private void printProgress() {
        String leader;
        try {
            leader = cluster.leader().map(NodeDriver::name).orElse("none");
        } catch (TestClusterException e) {
            leader = "?";
        }
        String faults = activeFaults.get();
        System.out.println(String.format(
                Locale.ROOT,
                "%6.0f s  writes: %d ok, %d rejected, %d indeterminate (%d pending)  reads: %d "
                        + "(%d stale or failed)  leader %s (%d members)  longest outage %s%s",
                elapsedSeconds(),
                recorder.ok.sum(),
                recorder.rejected.sum(),
                recorder.initiallyIndeterminate.sum(),
                workload.pendingCount(),
                recorder.reads.sum(),
                recorder.staleReads.sum(),
                leader,
                cluster.members().size(),
                outages.describeLongest(),
                faults.isEmpty() ? "" : "  active faults: " + faults));
    }

    double elapsedSeconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    void putMetric(String key, Object value) {
        metrics.put(key, value);
    }

    /** Stops the workload and runs all checkers. All managers must be running. */
    void stopAndCheck() throws InterruptedException {
        outages.finish();
        workload.stop();
        workload.resolveAll(RECOVERY_TIMEOUT);
        auditChecker.stop();
        finalChecker.checkState();
        for (NodeDriver host : cluster.members()) {
            if (!auditChecker.fetchFromAny(List.of(host), RECOVERY_TIMEOUT)) {
                recorder.recordViolation("Expected manager " + host + " to return an up-to-date audit log");
            }
        }
        long managersWithSnapshot = cluster.members().stream()
                .filter(node -> node.host()
                        .sh("ls $1/raft", node.host().hostPath(node.host().dataDirectory()))
                        .contains(".snapshot"))
                .count();
        putMetric("managersWithSnapshot", managersWithSnapshot);
        putMetric("histories", finalChecker.checkHistories());
        if (auditChecker.gapCount() > 0) {
            recorder.recordViolation("the fetched audit log has " + auditChecker.gapCount()
                    + " gaps, so it cannot be fully checked; reduce the request rate of the test");
        }
    }

    /** Prints and saves the run's summary, then throws {@link AssertionError} if any check failed. */
    void report() {
        progressScheduler.shutdownNow();
        List<String> violations = recorder.violations();
        Map<String, Object> summary = new LinkedHashMap<>();
        summary.put("name", name);
        summary.put("seed", seed);
        summary.put("seconds", Math.round(elapsedSeconds()));
        Map<String, Object> operations = new LinkedHashMap<>();
        operations.put("ok", recorder.ok.sum());
        operations.put("rejected", recorder.rejected.sum());
        operations.put("notDone", recorder.failed.sum());
        operations.put("unknownAtFirst", recorder.initiallyIndeterminate.sum());
        operations.put("answeredLater", recorder.resolved.sum());
        operations.put("neverAnswered", recorder.indeterminate.sum());
        operations.put("askedAgain", recorder.replays.sum());
        operations.put("confirmedReads", recorder.reads.sum() - recorder.staleReads.sum());
        operations.put("unconfirmedReads", recorder.staleReads.sum());
        operations.put("admittedWorkloads", recorder.admittedWorkloads.size());
        operations.put("refusedWorkloadJoins", recorder.refusedWorkloadJoins.sum());
        operations.put("auditEntries", auditChecker.entryCount());
        summary.put("operations", operations);
        summary.put("longestOutageSeconds", outages.longestSeconds());
        summary.put("longestOutagesWithMajority", outages.longestWithQuorum());
        summary.putAll(metrics);
        summary.put("violations", violations);
        String json = Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(summary);
        System.out.println(json);
        TestFileUtils.write(SUMMARY_DIRECTORY.resolve(name + ".json"), json + "\n");
        if (!violations.isEmpty()) {
            throw new AssertionError("found " + violations.size() + " violations; first: " + violations.get(0)
                    + "; logs in " + cluster.fabric.logDirectory() + ", seed " + seed);
        }
    }

    @Override
    public void close() {
        progressScheduler.shutdownNow();
        cluster.fabric.close();
        ClockSkewInjector.removeStaleSharedMemory();
    }
}
