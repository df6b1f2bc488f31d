package io.wgfabric.core.internal.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * An executor that runs short tasks in batches. A batch runs after the work already queued on the underlying executor.
 * Commands that are prepared in sequence thus reach the log together and share its messages and disk writes. An idle
 * executor adds no delay. Thread-safe.
 */
final class BatchingExecutor implements Executor {
    private final Executor workers;
    private List<Runnable> pending = new ArrayList<>();

    /** Creates an executor that runs tasks in batches. {@code workers} must start tasks in submission order. */
    BatchingExecutor(Executor workers) {
        this.workers = workers;
    }

    /** Adds a task to the next batch. The task must not throw. */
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
