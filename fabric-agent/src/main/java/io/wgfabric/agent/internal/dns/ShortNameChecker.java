package io.wgfabric.agent.internal.dns;

import io.wgfabric.agent.internal.dns.HostDnsProbe.Result;
import io.wgfabric.api.net.Address;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Tracks which short names are <em>available</em>: unknown to the host's own DNS, so that an overlay name shadows
 * nothing. A new name is unavailable until it has been looked up, and a failed lookup keeps the previous result. Lookups
 * run on a background thread. Thread-safe.
 */
final class ShortNameChecker implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(ShortNameChecker.class.getName());

    private static final long RECHECK_SECONDS = 30;

    /** The number of names rechecked per interval. It is fixed so that DNS load does not grow with the cluster. */
    private static final int RECHECK_BATCH_SIZE = 3;

    private static final long ON_DEMAND_TIMEOUT_SECONDS = 4;
    private static final long ON_DEMAND_CACHE_SECONDS = 10;
    private static final int MAX_ON_DEMAND = 256;

    private final Runnable onChange;
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("fabric-dns-check").factory());

    private final Map<String, Boolean> available = new HashMap<>();

    /** The latest result for each name, oldest first. */
    private final Map<String, Result> results = new LinkedHashMap<>();

    /** Recent lookups of names that are not in the netmap: on a spoke, those of the other spokes. */
    private final Map<String, CompletableFuture<Boolean>> onDemand = new HashMap<>();

    private HostResolverConfig config;
    private Map<String, List<Address>> names = Map.of();
    private boolean started;
    private boolean checkQueued;

    /**
     * @param published the short names that were in use before the agent started; they stay available until looked up
     * @param onChange runs on the background thread after the availability of a name has changed
     */
    ShortNameChecker(HostResolverConfig config, Set<String> published, Runnable onChange) {
        this.config = config;
        this.onChange = onChange;
        published.forEach(name -> available.put(name, true));
    }

    /** Sets the names to track, with their overlay addresses. */
    synchronized void track(HostResolverConfig newConfig, Map<String, List<Address>> newNames) {
        if (!config.searchDomains().containsAll(newConfig.searchDomains())) {
            available.clear();
        }
        if (!config.equals(newConfig)) {
            results.clear();
            onDemand.clear();
        }
        config = newConfig;
        names = newNames;
        available.keySet().retainAll(names.keySet());
        results.keySet().retainAll(names.keySet());
        if (config.resolvesShortNames() && results.size() < names.size() && !checkQueued) {
            checkQueued = true;
            executor.execute(this::checkNewNames);
            if (!started) {
                started = true;
                var unused = executor.scheduleWithFixedDelay(
                        this::recheck, RECHECK_SECONDS, RECHECK_SECONDS, TimeUnit.SECONDS);
            }
        }
    }

    synchronized boolean isAvailable(String name) {
        return !config.resolvesShortNames() || available.getOrDefault(name, false);
    }

    /** Like {@link #isAvailable}, but looks up a name that is not tracked. */
    synchronized CompletableFuture<Boolean> check(String name) {
        if (names.containsKey(name) || !config.resolvesShortNames()) {
            return CompletableFuture.completedFuture(isAvailable(name));
        }
        if (!onDemand.containsKey(name) && onDemand.size() < MAX_ON_DEMAND && !executor.isShutdown()) {
            HostResolverConfig used = config;
            onDemand.put(
                    name,
                    CompletableFuture.supplyAsync(() -> lookUpOnce(used, name), executor)
                            .completeOnTimeout(Result.FAILED, ON_DEMAND_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .thenApply(result -> result == Result.NOT_FOUND || result == Result.PRESUMED_NOT_FOUND));
            var unused = executor.schedule(() -> expire(name), ON_DEMAND_CACHE_SECONDS, TimeUnit.SECONDS);
        }
        return onDemand.getOrDefault(name, CompletableFuture.completedFuture(false));
    }

    private synchronized void expire(String name) {
        onDemand.remove(name);
    }

    private static Result lookUpOnce(HostResolverConfig config, String name) {
        try (HostDnsProbe probe = new HostDnsProbe(config)) {
            return probe.lookUp(name, List.of());
        }
    }

    private void checkNewNames() {
        List<String> batch;
        synchronized (this) {
            checkQueued = false;
            batch = names.keySet().stream()
                    .filter(name -> !results.containsKey(name))
                    .toList();
        }
        lookUp(batch, batch.size());
    }

    /** Looks up the names with the oldest results. If the servers answer, also retries the lookups that failed. */
    void recheck() {
        List<String> batch;
        synchronized (this) {
            Stream<String> failed = results.entrySet().stream()
                    .filter(entry -> !isAnswer(entry.getValue()))
                    .map(Map.Entry::getKey);
            batch = Stream.concat(results.keySet().stream().limit(RECHECK_BATCH_SIZE), failed)
                    .distinct()
                    .toList();
        }
        lookUp(batch, RECHECK_BATCH_SIZE);
    }

    private static boolean isAnswer(Result result) {
        return result == Result.FOUND || result == Result.NOT_FOUND;
    }

    /** Looks up the first {@code minimum} names, and continues with the others for as long as lookups succeed. */
    private void lookUp(List<String> batch, int minimum) {
        HostResolverConfig used;
        Map<String, List<Address>> addresses;
        synchronized (this) {
            used = config;
            addresses = names;
        }
        boolean changed = false;
        try (HostDnsProbe probe = new HostDnsProbe(used)) {
            for (int i = 0; i < batch.size(); i++) {
                String name = batch.get(i);
                Result result = probe.lookUp(name, addresses.getOrDefault(name, List.of()));
                boolean updated = store(used, name, result);
                changed |= updated;
                if (executor.isShutdown() || (i + 1 >= minimum && !isAnswer(result) && !updated)) {
                    break;
                }
            }
        }
        if (changed) {
            onChange.run();
        }
    }

    /** Stores the result of a lookup, unless it is outdated. Returns whether the name's availability changed. */
    private synchronized boolean store(HostResolverConfig used, String name, Result result) {
        if (!used.equals(config) || !names.containsKey(name)) {
            return false;
        }
        boolean before = isAvailable(name);
        if (result == Result.FAILED && !before && !results.containsValue(Result.FAILED)) {
            String format =
                    "Not publishing new short names until the DNS servers {0} answer for the search domains {1}";
            LOGGER.log(Level.WARNING, format, config.servers(), config.searchDomains());
        } else if (result == Result.FOUND && available.getOrDefault(name, true)) {
            LOGGER.log(Level.INFO, "Not publishing the short name {0}: this host already resolves it", name);
        }
        results.remove(name);
        results.put(name, result);
        if (isAnswer(result)) {
            available.put(name, result == Result.NOT_FOUND);
        } else if (result == Result.PRESUMED_NOT_FOUND) {
            available.putIfAbsent(name, true);
        }
        return before != isAvailable(name);
    }

    @Override
    public synchronized void close() {
        executor.shutdownNow();
    }
}
