package io.wgfabric.agent.internal.underlay;

import io.wgfabric.api.net.Endpoint;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Resolves {@code HOST:PORT} in the background, and again every minute while it is requested. Not thread-safe. */
public final class EndpointResolver {
    private static final Logger LOGGER = System.getLogger(EndpointResolver.class.getName());
    private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(1);

    private record Lookup(Instant started, CompletableFuture<Optional<Endpoint>> result) {}

    private final Map<String, Lookup> lookups = new HashMap<>();
    private final Executor executor = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("fabric-endpoint-resolver").factory());

    /** Returns those of the endpoints that are resolved, without blocking. Forgets all others. */
    public Map<String, Endpoint> resolve(Set<String> endpoints, Instant now) {
        lookups.keySet().retainAll(endpoints);
        lookups.values()
                .removeIf(lookup -> lookup.result().isDone()
                        && Duration.between(lookup.started(), now).abs().compareTo(REFRESH_INTERVAL) > 0);
        Map<String, Endpoint> resolved = new HashMap<>();
        for (String text : endpoints) {
            lookups.computeIfAbsent(text, unused -> new Lookup(now, start(text)))
                    .result()
                    .getNow(Optional.empty())
                    .ifPresent(endpoint -> resolved.put(text, endpoint));
        }
        return resolved;
    }

    private CompletableFuture<Optional<Endpoint>> start(String text) {
        try {
            return CompletableFuture.completedFuture(Optional.of(Endpoint.parse(text)));
        } catch (IllegalArgumentException e) {
            return CompletableFuture.supplyAsync(() -> lookUp(text), executor);
        }
    }

    private static Optional<Endpoint> lookUp(String text) {
        int colon = text.lastIndexOf(':');
        var address = new InetSocketAddress(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
        if (address.isUnresolved()) {
            LOGGER.log(Level.WARNING, "Cannot resolve device endpoint {0}; retrying in a minute", text);
            return Optional.empty();
        }
        return Optional.of(Endpoint.of(address));
    }
}
