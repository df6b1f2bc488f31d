package io.wgfabric.cli.doctor;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Queries all known managers in parallel. */
final class ManagerStatusCollector {
    /** The maximum number of times to query the managers. Queries are repeated until all report the same revision. */
    private static final int MAX_READS = 3;

    /** The maximum number of managers to query beyond the configured ones. Real clusters have fewer. */
    private static final int MAX_DISCOVERED = 32;

    private static final int PARALLELISM = 8;

    private final ControlPlaneClient client;
    private final ClockOffsetProbe clockProbe;

    ManagerStatusCollector(ControlPlaneClient client, ClusterTrustManager trust, InstantSource clock) {
        this.client = client;
        clockProbe = new ClockOffsetProbe(trust, client.proxies(), clock);
    }

    /** Queries the known managers and any others that they list. Blocks until the slowest responds or times out. */
    List<ManagerReport> probeAll() {
        ExecutorService executor = Executors.newFixedThreadPool(PARALLELISM);
        try {
            Set<String> known = new LinkedHashSet<>(client.managers());
            List<ManagerReport> reports = new ArrayList<>(probe(List.copyOf(known), executor));
            Set<String> discovered = new LinkedHashSet<>();
            for (ManagerReport report : reports) {
                if (report.status() != null) {
                    report.status().managers().forEach(manager -> discovered.add(manager.api()));
                }
            }
            discovered.remove("");
            discovered.removeAll(known);
            reports.addAll(probe(discovered.stream().limit(MAX_DISCOVERED).toList(), executor));
            for (int i = 1; i < MAX_READS && countStateVersions(reports) > 1; i++) {
                reports = refresh(reports, executor);
            }
            return distinct(reports);
        } finally {
            executor.shutdownNow();
        }
    }

    private List<ManagerReport> probe(List<String> managers, ExecutorService executor) {
        List<CompletableFuture<ManagerReport>> futures = managers.stream()
                .map(manager -> CompletableFuture.supplyAsync(() -> probe(manager), executor))
                .toList();
        return futures.stream().map(CompletableFuture::join).toList();
    }

    private List<ManagerReport> refresh(List<ManagerReport> reports, ExecutorService executor) {
        List<CompletableFuture<ManagerReport>> futures = reports.stream()
                .map(report -> report.status() == null
                        ? CompletableFuture.completedFuture(report)
                        : CompletableFuture.supplyAsync(() -> fetchStatus(report), executor))
                .toList();
        return new ArrayList<>(futures.stream().map(CompletableFuture::join).toList());
    }

    ManagerReport probe(String manager) {
        return fetchStatus(new ManagerReport(manager, clockProbe.offset(manager).orElse(null), null, null));
    }

    private ManagerReport fetchStatus(ManagerReport report) {
        try {
            ClusterStatus status = CliFabric.using(client.forManagers(report.address()))
                    .cluster()
                    .status();
            return new ManagerReport(report.address(), report.clockOffset(), status, null);
        } catch (FabricException e) {
            return new ManagerReport(report.address(), report.clockOffset(), null, e);
        }
    }

    private static long countStateVersions(List<ManagerReport> reports) {
        return reports.stream()
                .filter(report -> report.status() != null)
                .map(ManagerReport::stateVersion)
                .distinct()
                .count();
    }

    /** Keeps one report per manager. A manager may be known by both hostname and address. */
    private static List<ManagerReport> distinct(List<ManagerReport> reports) {
        Set<NodeId> seen = new LinkedHashSet<>();
        return reports.stream()
                .filter(report -> report.status() == null
                        || seen.add(report.status().manager().id()))
                .toList();
    }
}
