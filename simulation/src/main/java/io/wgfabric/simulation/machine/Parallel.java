package io.wgfabric.simulation.machine;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;

/** Runs a function for many nodes, some at a time. */
public final class Parallel {
    /**
     * The number of nodes at a time. The engine does most of the work, so it is more than there are processors, but not
     * so many that the engine stalls.
     */
    private static final int WIDTH =
            Math.max(4, Math.min(16, 2 * Runtime.getRuntime().availableProcessors()));

    private Parallel() {}

    /**
     * Returns the results, in the order of the items. All are begun before a failure of one is thrown.
     *
     * @throws RuntimeException the exception of the first item that failed
     */
    public static <T, R> Map<T, R> map(Collection<T> items, Function<T, R> function) {
        return map(items, WIDTH, function);
    }

    /** @param width the most items at a time */
    public static <T, R> Map<T, R> map(Collection<T> items, int width, Function<T, R> function) {
        ExecutorService workers = Executors.newFixedThreadPool(Math.min(width, WIDTH));
        try {
            Map<T, Future<R>> pending = new LinkedHashMap<>();
            items.forEach(item -> pending.put(item, workers.submit(() -> function.apply(item))));
            Map<T, R> results = new LinkedHashMap<>();
            for (Map.Entry<T, Future<R>> each : pending.entrySet()) {
                results.put(each.getKey(), each.getValue().get());
            }
            return results;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException thrown) {
                throw thrown;
            }
            throw new LabException("a node failed: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted", e);
        } finally {
            workers.shutdownNow();
        }
    }
}
