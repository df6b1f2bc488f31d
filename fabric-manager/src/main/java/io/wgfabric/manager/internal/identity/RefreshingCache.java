package io.wgfabric.manager.internal.identity;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Caches what an issuer publishes, such as its signing keys. Reading the cache takes no lock, and all callers that need
 * a newer value share one request. Requests are delayed instead of refused, so that forged key
 * IDs can neither flood the issuer nor keep out a new key. Thread-safe.
 */
final class RefreshingCache<T> {
    /** How long a key or endpoint that the issuer has withdrawn may still be used. */
    private static final Duration MAX_AGE = Duration.ofMinutes(5);

    private static final Duration MIN_FETCH_INTERVAL = Duration.ofSeconds(1);

    interface Loader<T> {
        T load() throws IOException;
    }

    private record Entry<T>(T value, Instant fetchedAt) {}

    private final Loader<T> loader;
    private final InstantSource clock;
    private volatile @Nullable Entry<T> latest;
    private volatile long nextFetchNanos = System.nanoTime();

    /** The current or last fetch. Guarded by {@code this}. */
    private @Nullable CompletableFuture<T> fetch;

    RefreshingCache(Loader<T> loader, InstantSource clock) {
        this.loader = loader;
        this.clock = clock;
    }

    /** Returns the cached value if it is recent and usable, and otherwise waits for a new one. */
    T get(Predicate<T> isUsable) throws IOException {
        Entry<T> entry = latest;
        if (entry != null
                && Duration.between(entry.fetchedAt(), clock.instant()).abs().compareTo(MAX_AGE) < 0
                && isUsable.test(entry.value())) {
            return entry.value();
        }
        try {
            return refresh().join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw e;
        }
    }

    private synchronized CompletableFuture<T> refresh() {
        if (fetch == null || fetch.isDone()) {
            Executor delayed = CompletableFuture.delayedExecutor(
                    nextFetchNanos - System.nanoTime(),
                    TimeUnit.NANOSECONDS,
                    task -> OidcAuthenticator.THREADS.newThread(task).start());
            fetch = CompletableFuture.supplyAsync(this::load, delayed);
        }
        return fetch;
    }

    private T load() {
        nextFetchNanos = System.nanoTime() + MIN_FETCH_INTERVAL.toNanos();
        try {
            T value = loader.load();
            latest = new Entry<>(value, clock.instant());
            return value;
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }
}
