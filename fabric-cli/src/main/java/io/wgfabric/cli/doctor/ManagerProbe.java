package io.wgfabric.cli.doctor;

import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.agent.client.ControlException;
import io.wgfabric.cli.doctor.ManagerChecks.ManagerReport;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.ClusterTrustManager;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Queries all known managers in parallel. */
final class ManagerProbe {
    /** How often the statuses are read while waiting for all managers to report the same revision. */
    private static final int MAX_READS = 3;

    /** The limit on managers queried in addition to the known ones. A cluster has fewer. */
    private static final int MAX_DISCOVERED = 32;

    private static final int PARALLELISM = 8;

    private final ControlClient client;
    private final ClockOffsetProbe clockProbe;

    /** @param trust decides which managers the client trusts */
    ManagerProbe(ControlClient client, ClusterTrustManager trust, InstantSource clock) {
        this.client = client;
        clockProbe = new ClockOffsetProbe(trust, clock);
    }

    /**
     * Queries the known managers, then any others that they list. Blocks until the slowest one responds or times out.
     */
    List<ManagerReport> probeAll() {
        ExecutorService executor = Executors.newFixedThreadPool(PARALLELISM);
        try {
            Set<String> known = new LinkedHashSet<>(client.managers());
            List<ManagerReport> reports = new ArrayList<>(probe(List.copyOf(known), executor));
            Set<String> discovered = new LinkedHashSet<>();
            for (ManagerReport report : reports) {
                apiAddresses(report.status()).forEach(discovered::add);
            }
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

    private static List<String> apiAddresses(@Nullable JsonNode status) {
        return status == null
                ? List.of()
                : status.path("managers")
                        .valueStream()
                        .map(manager -> manager.path("api").asString(""))
                        .filter(api -> !api.isEmpty())
                        .toList();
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

    private ManagerReport probe(String manager) {
        return fetchStatus(new ManagerReport(manager, clockProbe.offset(manager).orElse(null), null, null));
    }

    private ManagerReport fetchStatus(ManagerReport report) {
        try {
            String body = client.forManagers(report.address()).call("GET", "/v1/status", null, String.class);
            return new ManagerReport(
                    report.address(), report.clockOffset(), Json.mapper().readTree(body), null);
        } catch (ControlException e) {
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

    /** Removes duplicates, because a manager may be known by both hostname and address. */
    private static List<ManagerReport> distinct(List<ManagerReport> reports) {
        Set<String> seen = new LinkedHashSet<>();
        return reports.stream()
                .filter(report -> report.status() == null
                        || seen.add(Objects.requireNonNull(report.status())
                                .at("/manager/id")
                                .asString("")))
                .toList();
    }
}
