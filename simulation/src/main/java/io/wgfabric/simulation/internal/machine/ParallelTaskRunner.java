package io.wgfabric.simulation.internal.machine;

import io.wgfabric.simulation.TestClusterException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;

/** Applies a function to many items with bounded parallelism. */
public final class ParallelTaskRunner {
    /** The maximum number of concurrent tasks. It is above the CPU count, but low enough that Docker does not stall. */
    private static final int MAX_PARALLELISM =
            Math.max(4, Math.min(16, 2 * Runtime.getRuntime().availableProcessors()));

    private ParallelTaskRunner() {}

    /** Applies a function to all items in parallel, and returns the results in order or throws the first failure. */
    public static <T, R> Map<T, R> map(Collection<T> items, Function<T, R> function) {
        return map(items, MAX_PARALLELISM, function);
    }

    public static <T, R> Map<T, R> map(Collection<T> items, int parallelism, Function<T, R> function) {
        ExecutorService workers = Executors.newFixedThreadPool(Math.min(parallelism, MAX_PARALLELISM));
        try {
            Map<T, Future<R>> pending = new LinkedHashMap<>();
            items.forEach(item -> pending.put(item, workers.submit(() -> function.apply(item))));
            Map<T, R> results = new LinkedHashMap<>();
            for (Map.Entry<T, Future<R>> entry : pending.entrySet()) {
                results.put(entry.getKey(), entry.getValue().get());
            }
            return results;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw new TestClusterException("parallel task failed: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TestClusterException("interrupted", e);
        } finally {
            workers.shutdownNow();
        }
    }
}
