package io.wgfabric.core.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Collects short tasks and runs them as one batch after the work already queued on the underlying executor. Commands
 * that are prepared in sequence thus reach the log together and share its messages and disk writes. An idle executor
 * adds no delay. Thread-safe.
 */
final class BatchingExecutor implements Executor {
    private final Executor workers;
    private List<Runnable> pending = new ArrayList<>();

    /** Creates an executor that runs its batches on {@code workers}, which must start tasks in submission order. */
    BatchingExecutor(Executor workers) {
        this.workers = workers;
    }

    /** Adds a task, which must not throw, to the next batch. */
    @Override
    public void execute(Runnable task) {
        boolean first;
        synchronized (this) {
            first = pending.isEmpty();
            pending.add(task);
        }
        if (first) {
            workers.execute(() -> drain().forEach(Runnable::run));
        }
    }

    private synchronized List<Runnable> drain() {
        List<Runnable> batch = pending;
        pending = new ArrayList<>();
        return batch;
    }
}
