package io.wgfabric.javalin.doctor;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.javalin.doctor.ManagerChecks.Sight;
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

/** Asks all known managers, several at the same time. */
final class ManagerProbe {
    /**
     * The most times that the states are read until all managers are at one revision, since the state may change
     * meanwhile.
     */
    private static final int READS = 3;

    /** The most managers that are asked beside the known ones; a cluster has fewer. */
    private static final int MOST = 32;

    private static final int AT_ONCE = 8;

    private final ControlClient client;
    private final ManagerClock clocks;

    /** @param trust decides which managers the client believes */
    ManagerProbe(ControlClient client, ClusterTrustManager trust, InstantSource clock) {
        this.client = client;
        clocks = new ManagerClock(trust, clock);
    }

    /**
     * Asks the known managers, and then the managers that these name. It blocks until the slowest one has answered or
     * timed out.
     */
    List<Sight> look() {
        ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE);
        try {
            Set<String> known = new LinkedHashSet<>(client.managers());
            List<Sight> sights = new ArrayList<>(ask(List.copyOf(known), threads));
            Set<String> more = new LinkedHashSet<>();
            for (Sight sight : sights) {
                apis(sight.status()).forEach(more::add);
            }
            more.removeAll(known);
            sights.addAll(ask(more.stream().limit(MOST).toList(), threads));
            for (int i = 1; i < READS && ages(sights) > 1; i++) {
                sights = again(sights, threads);
            }
            return distinct(sights);
        } finally {
            threads.shutdownNow();
        }
    }

    private static List<String> apis(@Nullable JsonNode status) {
        return status == null
                ? List.of()
                : status.path("managers")
                        .valueStream()
                        .map(manager -> manager.path("api").asString(""))
                        .filter(api -> !api.isEmpty())
                        .toList();
    }

    private List<Sight> ask(List<String> managers, ExecutorService threads) {
        List<CompletableFuture<Sight>> asked = managers.stream()
                .map(manager -> CompletableFuture.supplyAsync(() -> ask(manager), threads))
                .toList();
        return asked.stream().map(CompletableFuture::join).toList();
    }

    private List<Sight> again(List<Sight> sights, ExecutorService threads) {
        List<CompletableFuture<Sight>> asked = sights.stream()
                .map(sight -> sight.status() == null
                        ? CompletableFuture.completedFuture(sight)
                        : CompletableFuture.supplyAsync(() -> status(sight), threads))
                .toList();
        return new ArrayList<>(asked.stream().map(CompletableFuture::join).toList());
    }

    private Sight ask(String manager) {
        return status(new Sight(manager, clocks.ahead(manager).orElse(null), null, null));
    }

    private Sight status(Sight sight) {
        try {
            String text = client.forManagers(sight.at()).call("GET", "/v1/status", null, String.class);
            return new Sight(sight.at(), sight.ahead(), Json.mapper().readTree(text), null);
        } catch (ControlException e) {
            return new Sight(sight.at(), sight.ahead(), null, e);
        }
    }

    private static long ages(List<Sight> sights) {
        return sights.stream()
                .filter(sight -> sight.status() != null)
                .map(Sight::age)
                .distinct()
                .count();
    }

    /** Removes repeated managers: one may be known by its name and by its address. */
    private static List<Sight> distinct(List<Sight> sights) {
        Set<String> seen = new LinkedHashSet<>();
        return sights.stream()
                .filter(sight -> sight.status() == null
                        || seen.add(Objects.requireNonNull(sight.status())
                                .at("/manager/id")
                                .asString("")))
                .toList();
    }
}
