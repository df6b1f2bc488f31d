package io.wgfabric.peer.internal.node;

import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.wire.CallerResponse;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Caches what the managers say about callers, and merges concurrent requests. After a failure or a timeout, no thread waits
 * until a request in the background has succeeded. Thread-safe.
 */
final class CallerCache implements AutoCloseable {
    static final Duration TTL = Duration.ofSeconds(5);

    private static final Logger LOGGER = System.getLogger(CallerCache.class.getName());
    private static final Duration MAX_WAIT = Duration.ofSeconds(3);
    private static final int MAX_ENTRIES = 4_096;
    private static final int THREADS = 4;

    /** @param joined when the node joined, by this host's clock */
    record Answer(CallerResponse.@Nullable CallingNode node, Instant joined) {}

    private record Entry(Revision revision, Instant requested, Future<Optional<Answer>> answer) {}

    private final Function<Address, CallerResponse> managers;
    private final InstantSource clock;
    private final Map<Address, Entry> entries = new HashMap<>();
    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            THREADS, THREADS, 1, TimeUnit.MINUTES, new ArrayBlockingQueue<>(MAX_ENTRIES), CallerCache::newThread);
    private final AtomicBoolean available = new AtomicBoolean(true);

    CallerCache(Function<Address, CallerResponse> managers, InstantSource clock) {
        this.managers = managers;
        this.clock = clock;
        executor.allowCoreThreadTimeOut(true);
    }

    /** Returns an answer that is no older than the revision, or empty if no manager gives one in time. */
    Optional<Answer> get(Address address, Revision revision) {
        long waitMillis = available.get() ? MAX_WAIT.toMillis() : 0;
        try {
            return entry(address, revision).answer().get(waitMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            if (waitMillis > 0) {
                markUnavailable("no manager has responded in time");
            }
        } catch (ExecutionException | RejectedExecutionException e) {
            LOGGER.log(Level.DEBUG, "Cannot look up a caller", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return Optional.empty();
    }

    private synchronized Entry entry(Address address, Revision revision) {
        Instant now = clock.instant();
        Entry entry = entries.get(address);
        if (entry == null || entry.revision().isBefore(revision) || hasExpired(entry.requested())) {
            if (entries.size() == MAX_ENTRIES) {
                entries.clear();
            }
            entry = new Entry(
                    revision,
                    now,
                    executor.submit(() -> hasExpired(now) ? Optional.empty() : fetch(address, revision)));
            entries.put(address, entry);
        }
        return entry;
    }

    private boolean hasExpired(Instant requested) {
        return Duration.between(requested, clock.instant()).abs().compareTo(TTL) >= 0;
    }

    private Optional<Answer> fetch(Address address, Revision revision) {
        Instant sent = clock.instant();
        try {
            CallerResponse response = managers.apply(address);
            available.set(true);
            return response.revision().isBefore(revision)
                    ? Optional.empty()
                    : Optional.of(new Answer(response.node(), sent.minusMillis(response.ageMillis())));
        } catch (ControlPlaneException e) {
            markUnavailable(String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    private void markUnavailable(String reason) {
        if (available.getAndSet(false)) {
            LOGGER.log(Level.WARNING, "Callers may lack tags until a manager can identify them: {0}", reason);
        }
    }

    @Override
    public void close() {
        available.set(false);
        executor.shutdownNow();
    }

    /** A thread that inherited the class loader of a web application would keep it in memory. */
    private static Thread newThread(Runnable task) {
        Thread thread = Thread.ofPlatform().daemon().name("fabric-caller").unstarted(task);
        thread.setContextClassLoader(CallerCache.class.getClassLoader());
        return thread;
    }
}
