package io.wgfabric.raft.node;

import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates and owns the daemon threads of a Raft member. Each thread's name includes the member's ID. The
 * {@code snapshot} thread writes snapshots, {@code timer} expires and retries requests, and {@code callback} runs
 * callers' callbacks and listeners. Other threads are created with {@link #newThread}.
 */
final class RaftExecutors {
    private static final System.Logger LOG = System.getLogger(RaftExecutors.class.getName());

    private final String self;
    private final ExecutorService callbackExecutor;
    private final ExecutorService snapshotExecutor;
    private final ScheduledExecutorService timer;
    private final CopyOnWriteArrayList<Runnable> listeners = new CopyOnWriteArrayList<>();

    private final AtomicBoolean tickScheduled = new AtomicBoolean();
    private volatile @Nullable Runnable tick;
    private volatile long tickMillis;

    RaftExecutors(String self) {
        this.self = self;
        this.callbackExecutor = Executors.newSingleThreadExecutor(threadFactory("callback"));
        this.snapshotExecutor = Executors.newSingleThreadExecutor(threadFactory("snapshot"));
        this.timer = Executors.newSingleThreadScheduledExecutor(threadFactory("timer"));
    }

    private ThreadFactory threadFactory(String purpose) {
        return task -> newThread(purpose, task);
    }

    Thread newThread(String purpose, Runnable task) {
        Thread thread = new Thread(task, "fabric-" + purpose + "-" + self);
        thread.setDaemon(true);
        return thread;
    }

    Executor snapshotExecutor() {
        return snapshotExecutor;
    }

    /** Runs a callback on the dedicated callback thread. This keeps callbacks from blocking Raft processing. */
    void runCallback(Runnable task) {
        try {
            callbackExecutor.execute(task);
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    /** Runs a task periodically until the task returns false. {@link #scheduleTick} restarts the task. */
    void startTicking(long millis, BooleanSupplier onTick) {
        tickMillis = millis;
        tick = () -> {
            tickScheduled.set(false);
            boolean[] again = {true};
            runSafely(() -> again[0] = onTick.getAsBoolean());
            if (again[0]) {
                scheduleTick();
            }
        };
        scheduleTick();
    }

    void scheduleTick() {
        Runnable task = tick;
        if (task != null && !tickScheduled.get() && tickScheduled.compareAndSet(false, true)) {
            try {
                var unused = timer.schedule(task, tickMillis, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                LOG.log(System.Logger.Level.DEBUG, "Not scheduling a timer: Raft member {0} has shut down", self);
            }
        }
    }

    void runSafely(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.ERROR, "A background task failed on Raft member " + self, e);
        }
    }

    void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Notifies the listeners of a status change. Also schedules a tick, because the leader may have been lost. */
    void notifyListeners() {
        scheduleTick();
        for (Runnable listener : listeners) {
            runCallback(() -> runSafely(listener));
        }
    }

    void close() {
        timer.shutdownNow();
        snapshotExecutor.shutdown();
        callbackExecutor.shutdown();
    }

    static void join(Thread thread) {
        if (thread != Thread.currentThread()) {
            try {
                thread.join(5000);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
