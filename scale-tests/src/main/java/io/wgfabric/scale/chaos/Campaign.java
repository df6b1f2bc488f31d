package io.wgfabric.scale.chaos;

import io.wgfabric.api.Role;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.ReplicatedLogFactory;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.ClockSkewInjector;
import io.wgfabric.simulation.machine.DebianPackages;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import io.wgfabric.simulation.netns.LinkFaultInjector;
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

/**
 * The parts that all suites have in common: a cluster with clients, progress on the screen, and a summary at the end.
 */
final class Campaign implements AutoCloseable {
    private static final Duration CALM = Duration.ofSeconds(90);
    private static final int PROGRESS_SECONDS = 5;

    /** The length of a short run: up to it snapshots come after few entries, so that there are several. */
    private static final Duration SHORT = Duration.ofMinutes(5);

    private static final int FEW_ENTRIES = 300;

    /**
     * The entries after which managers take a snapshot in a longer run. The state of an hour has tens of thousands of
     * answers: written every few seconds, it would be all that managers do.
     */
    private static final int MANY_ENTRIES = 5_000;

    private final String name;
    private final long seed;
    private final Path summaries;
    private final long began = System.nanoTime();
    final Quorum cluster;
    final Ledger ledger = new Ledger();
    final WriteGaps outages;
    final Workload workload;
    final Auditor auditor;
    final Verification verification;
    private final Map<String, Object> figures = new LinkedHashMap<>();
    private final ScheduledExecutorService progress = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "chaos-progress");
        thread.setDaemon(true);
        return thread;
    });
    private volatile Supplier<String> faults = () -> "";
    private String leader = "?";

    /**
     * @param machines the number of machines for managers
     * @param planned the time for which clients will ask
     * @param summaries the folder to which the summary is written
     */
    Campaign(String name, int machines, long seed, Duration planned, Duration pause, Path summaries) {
        this.name = name;
        this.seed = seed;
        this.summaries = summaries;
        System.out.println("==> " + name + ": seed " + seed);
        DebianPackages.ensureInstalled(Map.of("nft", "nftables", "mkfs.ext4", "e2fsprogs"), System.out::println);
        String snapshots = "-D" + ReplicatedLogFactory.SNAPSHOT_ENTRIES_PROPERTY + "="
                + (planned.compareTo(SHORT) <= 0 ? FEW_ENTRIES : MANY_ENTRIES);
        cluster = new Quorum(FabricCluster.of(machines, 0)
                .withEngine(FabricCluster.Engine.NETNS)
                .withoutTunnels()
                .withJvmOptions(Shell.args(JvmCommands.FAST_STARTUP, snapshots))
                .startEmpty());
        for (int i = 0; i < machines; i++) {
            LinkFaultInjector.shrinkSendBuffers(
                    cluster.fabric.createNode(Role.MGMT).host());
        }
        outages = new WriteGaps(() -> faults.get());
        workload = new Workload(cluster, ledger, outages, seed, planned, pause);
        auditor = new Auditor(cluster, ledger, seed + 1);
        verification = new Verification(cluster, ledger, workload, auditor);
    }

    /** Starts managers, clients, and a progress line every five seconds. */
    void start(int managers, List<FabricNode> hosts, int clients, Supplier<String> active) {
        faults = active;
        cluster.found(managers);
        System.out.println(String.format(
                Locale.ROOT,
                "%s: %d managers serve after %.1f s; logs in %s",
                name,
                managers,
                elapsed(),
                cluster.fabric.logDirectory()));
        auditor.start();
        workload.start(hosts, clients);
        var unused = progress.scheduleWithFixedDelay(this::tell, PROGRESS_SECONDS, PROGRESS_SECONDS, TimeUnit.SECONDS);
    }

    /** Lets the clients go on until this many of their operations have been acknowledged since the start. */
    void awaitAcknowledged(long count) {
        Await.until(count + " operations are acknowledged", () -> ledger.ok.sum() >= count);
    }

    private void tell() {
        try {
            leader = cluster.leader().map(FabricNode::name).orElse("none");
        } catch (LabException e) {
            leader = "?";
        }
        String now = faults.get();
        System.out.println(String.format(
                Locale.ROOT,
                "%6.0f s  ok %d refused %d unknown %d (open %d) reads %d stale %d  leader %s of %d  outage %s%s",
                elapsed(),
                ledger.ok.sum(),
                ledger.refused.sum(),
                ledger.unknown.sum(),
                workload.openRequests(),
                ledger.reads.sum(),
                ledger.staleReads.sum(),
                leader,
                cluster.members().size(),
                outages.text(),
                now.isEmpty() ? "" : "  now: " + now));
    }

    double elapsed() {
        return (System.nanoTime() - began) / 1e9;
    }

    void figure(String key, Object value) {
        figures.put(key, value);
    }

    /** Ends the clients and judges all that was seen; all managers are up then. */
    void conclude() throws InterruptedException {
        outages.end();
        workload.stop();
        workload.resolveAll(CALM);
        auditor.stop();
        verification.state();
        for (FabricNode host : cluster.members()) {
            if (!auditor.copyFromAny(List.of(host), CALM)) {
                ledger.violation(host + " shows no confirmed audit chain");
            }
        }
        long snapshots = cluster.members().stream()
                .filter(node -> node.host()
                        .sh("ls $1/raft", node.host().hostPath(node.host().dataDirectory()))
                        .contains(".snapshot"))
                .count();
        figure("managersWithSnapshot", snapshots);
        figure("histories", verification.histories());
        if (auditor.gaps() > 0) {
            ledger.violation("the audit chain was copied with " + auditor.gaps() + " gaps: fewer requests a second");
        }
    }

    /**
     * Prints and writes the result.
     *
     * @throws AssertionError if something was not as it must be
     */
    void report() {
        progress.shutdownNow();
        List<String> violations = ledger.violations();
        Map<String, Object> summary = new LinkedHashMap<>();
        summary.put("name", name);
        summary.put("seed", seed);
        summary.put("seconds", Math.round(elapsed()));
        Map<String, Object> operations = new LinkedHashMap<>();
        operations.put("ok", ledger.ok.sum());
        operations.put("refused", ledger.refused.sum());
        operations.put("notDone", ledger.undone.sum());
        operations.put("unknownAtFirst", ledger.unknown.sum());
        operations.put("answeredLater", ledger.resolved.sum());
        operations.put("neverAnswered", ledger.indeterminate.sum());
        operations.put("askedAgain", ledger.echoes.sum());
        operations.put("confirmedReads", ledger.reads.sum() - ledger.staleReads.sum());
        operations.put("unconfirmedReads", ledger.staleReads.sum());
        operations.put("internalErrors", ledger.internalErrors.sum());
        operations.put("auditEntries", auditor.entries());
        summary.put("operations", operations);
        summary.put("longestOutageSeconds", outages.longest());
        summary.put("longestOutagesWithMajority", outages.longestWithMajority());
        summary.putAll(figures);
        summary.put("violations", violations);
        String json = Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(summary);
        System.out.println(json);
        TestFiles.write(summaries.resolve(name + ".json"), json + "\n");
        if (!violations.isEmpty()) {
            throw new AssertionError(violations.size() + " violations, the first: " + violations.get(0) + "; logs in "
                    + cluster.fabric.logDirectory() + ", seed " + seed);
        }
    }

    @Override
    public void close() {
        progress.shutdownNow();
        cluster.fabric.close();
        ClockSkewInjector.removeStaleSharedMemory();
    }
}
