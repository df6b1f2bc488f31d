package io.wgfabric.manager.internal.rest.auth;

import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.manager.internal.oidc.IdTokenVerifier;
import io.wgfabric.manager.internal.oidc.OpenIdClient;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches an identity provider's endpoints and signing keys. Reading the cache takes no lock, and all callers that need
 * newer keys share one request without holding a thread. Requests are delayed instead of refused, so that forged key
 * IDs can neither flood the provider nor keep out a new key. Thread-safe.
 */
final class ProviderKeyCache {
    /** How long a key or endpoint that the provider has withdrawn may still be used. */
    private static final Duration MAX_AGE = Duration.ofMinutes(5);

    private static final Duration MIN_FETCH_INTERVAL = Duration.ofSeconds(1);

    record Entry(OpenIdClient client, IdTokenVerifier verifier, Instant fetchedAt) {}

    private final IdentityProvider provider;
    private final Supplier<Optional<String>> clientSecret;
    private final InstantSource clock;
    private final ThreadFactory threads;
    private volatile @Nullable Entry latest;
    private volatile long nextFetchNanos = System.nanoTime();

    /** The current or last fetch. Guarded by {@code this}. */
    private @Nullable CompletableFuture<Entry> fetch;

    ProviderKeyCache(
            IdentityProvider provider,
            Supplier<Optional<String>> clientSecret,
            InstantSource clock,
            ThreadFactory threads) {
        this.clientSecret = clientSecret;
        this.provider = provider;
        this.clock = clock;
        this.threads = threads;
    }

    /** Returns the last entry that was fetched, however old it is. */
    Optional<Entry> latest() {
        return Optional.ofNullable(latest);
    }

    /** Returns the provider's client, or fails with an {@link IOException}. */
    CompletableFuture<OpenIdClient> client() {
        return get(entry -> true).thenApply(Entry::client);
    }

    /** Returns a verifier whose keys are recent enough for the token, or fails with an {@link IOException}. */
    CompletableFuture<IdTokenVerifier> verifierFor(String idToken) {
        return get(entry -> !entry.verifier().lacksKeyFor(idToken)).thenApply(Entry::verifier);
    }

    private CompletableFuture<Entry> get(Predicate<Entry> isUsable) {
        return latest().filter(this::isFresh)
                .filter(isUsable)
                .map(CompletableFuture::completedFuture)
                .orElseGet(this::refresh);
    }

    private boolean isFresh(Entry entry) {
        return Duration.between(entry.fetchedAt(), clock.instant()).abs().compareTo(MAX_AGE) < 0;
    }

    private synchronized CompletableFuture<Entry> refresh() {
        if (fetch == null || fetch.isDone()) {
            Executor delayed = CompletableFuture.delayedExecutor(
                    nextFetchNanos - System.nanoTime(),
                    TimeUnit.NANOSECONDS,
                    task -> threads.newThread(task).start());
            fetch = CompletableFuture.supplyAsync(this::load, delayed);
        }
        return fetch;
    }

    private Entry load() {
        nextFetchNanos = System.nanoTime() + MIN_FETCH_INTERVAL.toNanos();
        try {
            OpenIdClient client = OpenIdClient.discover(provider, clientSecret);
            Entry entry = new Entry(client, client.fetchKeys(), clock.instant());
            latest = entry;
            return entry;
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }
}
