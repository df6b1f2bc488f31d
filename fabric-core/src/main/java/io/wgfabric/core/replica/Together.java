package io.wgfabric.core.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Runs short tasks one right after the other, when the work that waits for an executor now is done. So commands that
 * are prepared in turn reach the log together, and share its messages and its writes to the disks. Where nothing waits,
 * nothing is delayed. Thread-safe.
 */
final class Together implements Executor {
    private final Executor workers;
    private List<Runnable> waiting = new ArrayList<>();

    /** @param workers begins its tasks in their order */
    Together(Executor workers) {
        this.workers = workers;
    }

    /** @param task does not throw */
    @Override
    public void execute(Runnable task) {
        boolean first;
        synchronized (this) {
            first = waiting.isEmpty();
            waiting.add(task);
        }
        if (first) {
            workers.execute(() -> take().forEach(Runnable::run));
        }
    }

    private synchronized List<Runnable> take() {
        List<Runnable> all = waiting;
        waiting = new ArrayList<>();
        return all;
    }
}
