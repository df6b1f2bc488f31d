package io.wgfabric.raft.node;

import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.wal.SnapshotStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries and snapshots to the replica, in order, on a single thread. The Raft thread never waits for
 * it; queued entries are in the core's log anyway, and {@link #isBacklogged} bounds the backlog. Snapshots are encoded
 * and written on another thread, so they block neither commits nor applying. A failed snapshot write is retried with
 * backoff while the log keeps growing.
 */
public final class LogApplier implements Runnable {
    private static final System.Logger LOG = System.getLogger(LogApplier.class.getName());
    /** The Raft log may grow to this multiple of its normal size limit while a snapshot is being sent. */
    private static final int MAX_DEFERRAL_FACTOR = 4;

    /** The maximum size of entries queued for applying. Only entries already in flight can exceed it. */
    static final long MAX_BACKLOG_BYTES = 64L << 20;

    private final ReplicatedStateMachine replica;
    private final RaftProposalTracker proposals;
    private final SnapshotStore snapshotStore;
    private final SnapshotPolicy policy;
    private final RaftEventQueue mailbox;
    private final Executor writer;
    private final BooleanSupplier sendingSnapshot;
    private final LongSupplier nanoClock;
    private final Consumer<Throwable> onFatalError;
    private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

    private final AtomicLong backlogBytes = new AtomicLong();

    private volatile long appliedIndex;
    private volatile boolean stopped;
    private long appliedTerm;
    private VoterConfiguration configuration = VoterConfiguration.NONE;
    private long entriesSinceSnapshot;
    private long bytesSinceSnapshot;
    private boolean writingSnapshot;
    private int failures;

    private long retryAt;

    /** Creates a log applier. It calls {@code onFatalError} if an error leaves the replica in an unknown state. */
    public LogApplier(
            ReplicatedStateMachine replica,
            RaftProposalTracker proposals,
            SnapshotStore snapshotStore,
            SnapshotPolicy policy,
            RaftEventQueue mailbox,
            Executor writer,
            BooleanSupplier sendingSnapshot,
            LongSupplier nanoClock,
            Consumer<Throwable> onFatalError) {
        this.replica = replica;
        this.proposals = proposals;
        this.snapshotStore = snapshotStore;
        this.policy = policy;
        this.mailbox = mailbox;
        this.writer = writer;
        this.sendingSnapshot = sendingSnapshot;
        this.nanoClock = nanoClock;
        this.onFatalError = onFatalError;
    }

    /** Restores the replica from the latest snapshot on disk. Must be called before the apply thread starts. */
    public void restore() throws IOException {
        SnapshotStore.StoredSnapshot stored = snapshotStore.latest();
        if (stored != null) {
            install(stored.meta(), snapshotStore.read(stored));
        }
    }

    @Override
    public void run() {
        try {
            while (!stopped) {
                snapshotIfDue();
                Runnable task = failures == 0
                        ? tasks.take()
                        : tasks.poll(retryAt - nanoClock.getAsLong(), TimeUnit.NANOSECONDS);
                if (task != null) {
                    task.run();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Throwable e) {
            onFatalError.accept(e);
        }
    }

    /** Runs the queued tasks on the calling thread, as an alternative to {@link #run}. */
    public void runPendingTasks() {
        Runnable task = tasks.poll();
        while (task != null && !stopped) {
            task.run();
            task = tasks.poll();
        }
        snapshotIfDue();
    }

    void stop() {
        stopped = true;
        tasks.add(() -> {});
    }

    public void submit(List<RaftEntry> committed) {
        long bytes = committed.stream().mapToLong(RaftEntry::sizeBytes).sum();
        backlogBytes.addAndGet(bytes);
        tasks.add(() -> {
            apply(committed);
            backlogBytes.addAndGet(-bytes);
        });
    }

    boolean isBacklogged() {
        return backlogBytes.get() > MAX_BACKLOG_BYTES;
    }

    public void submitInstall(SnapshotMeta meta, byte[] state) {
        tasks.add(() -> install(meta, state));
    }

    public CompletableFuture<Void> submitSnapshot() {
        CompletableFuture<Void> future = new CompletableFuture<>();
        tasks.add(() -> takeSnapshot(future));
        return future;
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    /** Applies committed entries. Must be called on the apply thread or before it starts. */
    public void apply(List<RaftEntry> committed) {
        for (RaftEntry entry : committed) {
            if (stopped) {
                return;
            }
            apply(entry);
        }
        proposals.onAppliedUpTo(appliedIndex);
    }

    private void snapshotIfDue() {
        boolean due = failures > 0
                ? nanoClock.getAsLong() - retryAt >= 0
                : entriesSinceSnapshot >= policy.entries() || bytesSinceSnapshot >= policy.bytes();
        boolean overdue = entriesSinceSnapshot >= MAX_DEFERRAL_FACTOR * policy.entries()
                || bytesSinceSnapshot >= MAX_DEFERRAL_FACTOR * policy.bytes();
        if (due && !writingSnapshot && !stopped && (overdue || !sendingSnapshot.getAsBoolean())) {
            takeSnapshot(null);
        }
    }

    private void apply(RaftEntry entry) {
        if (entry.index() != appliedIndex + 1) {
            throw new IllegalStateException("cannot apply Raft log entry " + entry.index()
                    + " out of order: the last applied entry is " + appliedIndex);
        }
        if (entry.term() > appliedTerm) {
            appliedTerm = entry.term();
            proposals.onNewTermApplied(appliedTerm);
        }
        if (entry.kind() == RaftEntry.Kind.COMMAND) {
            byte[] result = replica.apply(entry.index(), entry.data());
            appliedIndex = entry.index();
            Objects.requireNonNull(result, "the state machine returned null for a committed command");
            proposals.onApplied(entry, result);
        } else if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
            configuration = VoterConfiguration.decode(entry.data());
        }
        appliedIndex = entry.index();
        entriesSinceSnapshot++;
        bytesSinceSnapshot += entry.sizeBytes();
    }

    private void install(SnapshotMeta meta, byte[] state) {
        replica.restore(state);
        appliedIndex = meta.index();
        appliedTerm = meta.term();
        configuration = meta.configuration();
        entriesSinceSnapshot = 0;
        bytesSinceSnapshot = 0;
        failures = 0;
        proposals.onSnapshotInstalled(meta);
    }

    private void takeSnapshot(@Nullable CompletableFuture<Void> future) {
        SnapshotMeta meta = new SnapshotMeta(appliedIndex, appliedTerm, configuration);
        if (meta.index() == 0) {
            complete(future);
            return;
        }
        Supplier<byte[]> state = replica.snapshot();
        entriesSinceSnapshot = 0;
        bytesSinceSnapshot = 0;
        writingSnapshot = true;
        writer.execute(() -> writeSnapshot(meta, state, future));
    }

    private void writeSnapshot(SnapshotMeta meta, Supplier<byte[]> state, @Nullable CompletableFuture<Void> future) {
        try {
            SnapshotStore.StoredSnapshot stored = snapshotStore.write(meta, state.get());
            if (stored.meta().equals(meta)) {
                mailbox.put(new RaftEvent.SnapshotTaken(meta, stored.size(), meta.index() - policy.retainedEntries()));
            }
            complete(future);
            tasks.add(this::onSnapshotWritten);
        } catch (IOException e) {
            tasks.add(() -> onSnapshotFailed(e));
            if (future != null) {
                future.completeExceptionally(e);
            }
        } catch (RuntimeException e) {
            onFatalError.accept(e);
            if (future != null) {
                future.completeExceptionally(e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void onSnapshotWritten() {
        writingSnapshot = false;
        if (failures > 0) {
            LOG.log(System.Logger.Level.INFO, "Snapshot written after earlier failures; log compaction has resumed");
        }
        failures = 0;
    }

    /** Schedules a retry of a failed snapshot write. The failure is not fatal, because the log has the same data. */
    private void onSnapshotFailed(IOException cause) {
        writingSnapshot = false;
        failures++;
        retryAt = nanoClock.getAsLong() + SnapshotPolicy.retryDelay(failures).toNanos();
        if (failures == 1) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Cannot write snapshot: {0}. Free up disk space before the Raft log fills the disk",
                    cause.getMessage());
        }
    }

    private static void complete(@Nullable CompletableFuture<Void> future) {
        if (future != null) {
            future.complete(null);
        }
    }
}
