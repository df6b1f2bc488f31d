package io.wgfabric.jgroups.stack;

import io.wgfabric.core.log.Replica;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.RaftEvent;
import io.wgfabric.jgroups.raft.SnapshotMeta;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import io.wgfabric.jgroups.wal.SnapshotFiles;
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
 * Feeds the replica on one thread: committed entries in order, snapshots in between. The raft thread never waits for
 * it; what waits here is in the core's log anyway, and {@link #isBehind} keeps that from growing without bound.
 * Snapshots are encoded and written by another thread, so that neither commits nor applying wait for them. One that
 * cannot be written is tried again after a pause that grows: the log goes on without it.
 */
public final class Applier implements Runnable {
    private static final System.Logger LOG = System.getLogger(Applier.class.getName());
    /** A snapshot is put off while one is being sent, until this many times the policy's limits are reached. */
    private static final int PATIENCE = 4;

    /** The most bytes of entries that wait to be applied; more wait only if they were on their way already. */
    static final long MAX_WAITING_BYTES = 64L << 20;

    private final Replica replica;
    private final Requests requests;
    private final SnapshotFiles files;
    private final SnapshotPolicy policy;
    private final Mailbox mailbox;
    private final Executor writer;
    private final BooleanSupplier sendingSnapshot;
    private final LongSupplier nanos;
    private final Consumer<Throwable> failed;
    private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

    private final AtomicLong waitingBytes = new AtomicLong();

    private volatile long applied;
    private volatile boolean stopped;
    private long appliedTerm;
    private VoterConfiguration configuration = VoterConfiguration.NONE;
    private long entriesSince;
    private long bytesSince;
    private boolean writing;
    /** The number of snapshots in a row that could not be written. */
    private int failures;

    private long retryAt;

    /**
     * @param nanos a monotonic clock
     * @param failed called with an error that leaves the replica in doubt
     */
    public Applier(
            Replica replica,
            Requests requests,
            SnapshotFiles files,
            SnapshotPolicy policy,
            Mailbox mailbox,
            Executor writer,
            BooleanSupplier sendingSnapshot,
            LongSupplier nanos,
            Consumer<Throwable> failed) {
        this.replica = replica;
        this.requests = requests;
        this.files = files;
        this.policy = policy;
        this.mailbox = mailbox;
        this.writer = writer;
        this.sendingSnapshot = sendingSnapshot;
        this.nanos = nanos;
        this.failed = failed;
    }

    /** Gives the newest snapshot on the disk to the replica; called before the thread runs. */
    public void restore() throws IOException {
        SnapshotFiles.Stored stored = files.newest();
        if (stored != null) {
            install(stored.meta(), files.read(stored));
        }
    }

    @Override
    public void run() {
        try {
            while (!stopped) {
                snapshotIfDue();
                Runnable task =
                        failures == 0 ? tasks.take() : tasks.poll(retryAt - nanos.getAsLong(), TimeUnit.NANOSECONDS);
                if (task != null) {
                    task.run();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Throwable e) {
            failed.accept(e);
        }
    }

    /** Runs the tasks that wait, on the calling thread instead of {@link #run}. */
    public void runWaiting() {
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
        waitingBytes.addAndGet(bytes);
        tasks.add(() -> {
            apply(committed);
            waitingBytes.addAndGet(-bytes);
        });
    }

    /** Whether so much waits to be applied that no more should come in. */
    boolean isBehind() {
        return waitingBytes.get() > MAX_WAITING_BYTES;
    }

    public void submitInstall(SnapshotMeta meta, byte[] state) {
        tasks.add(() -> install(meta, state));
    }

    public CompletableFuture<Void> submitSnapshot() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        tasks.add(() -> take(done));
        return done;
    }

    public long applied() {
        return applied;
    }

    /** Applies entries; on the applying thread, or before it runs. */
    public void apply(List<RaftEntry> committed) {
        for (RaftEntry entry : committed) {
            if (stopped) {
                return;
            }
            apply(entry);
        }
        requests.appliedTo(applied);
    }

    private void snapshotIfDue() {
        boolean due = failures > 0
                ? nanos.getAsLong() - retryAt >= 0
                : entriesSince >= policy.entries() || bytesSince >= policy.bytes();
        boolean overdue = entriesSince >= PATIENCE * policy.entries() || bytesSince >= PATIENCE * policy.bytes();
        if (due && !writing && !stopped && (overdue || !sendingSnapshot.getAsBoolean())) {
            take(null);
        }
    }

    private void apply(RaftEntry entry) {
        if (entry.index() != applied + 1) {
            throw new IllegalStateException("entry " + entry.index() + " is to be applied after " + applied);
        }
        if (entry.term() > appliedTerm) {
            appliedTerm = entry.term();
            requests.termPassed(appliedTerm);
        }
        if (entry.kind() == RaftEntry.Kind.COMMAND) {
            byte[] answer = replica.apply(entry.index(), entry.data());
            applied = entry.index();
            requests.applied(entry, Objects.requireNonNull(answer, "a replica must answer every command"));
        } else if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
            configuration = VoterConfiguration.decode(entry.data());
        }
        applied = entry.index();
        entriesSince++;
        bytesSince += entry.sizeBytes();
    }

    private void install(SnapshotMeta meta, byte[] state) {
        replica.restore(state);
        applied = meta.index();
        appliedTerm = meta.term();
        configuration = meta.configuration();
        entriesSince = 0;
        bytesSince = 0;
        failures = 0;
        requests.installed(meta);
    }

    private void take(@Nullable CompletableFuture<Void> done) {
        SnapshotMeta meta = new SnapshotMeta(applied, appliedTerm, configuration);
        if (meta.index() == 0) {
            complete(done);
            return;
        }
        Supplier<byte[]> state = replica.snapshot();
        entriesSince = 0;
        bytesSince = 0;
        writing = true;
        writer.execute(() -> write(meta, state, done));
    }

    private void write(SnapshotMeta meta, Supplier<byte[]> state, @Nullable CompletableFuture<Void> done) {
        try {
            SnapshotFiles.Stored stored = files.write(meta, state.get());
            if (stored.meta().equals(meta)) {
                mailbox.put(new RaftEvent.SnapshotTaken(meta, stored.size(), meta.index() - policy.keepEntries()));
            }
            complete(done);
            tasks.add(this::written);
        } catch (IOException e) {
            tasks.add(() -> notWritten(e));
            if (done != null) {
                done.completeExceptionally(e);
            }
        } catch (RuntimeException e) {
            failed.accept(e);
            if (done != null) {
                done.completeExceptionally(e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void written() {
        writing = false;
        if (failures > 0) {
            LOG.log(System.Logger.Level.INFO, "snapshots can be written again, and the log is cut");
        }
        failures = 0;
    }

    /** Plans the next attempt. The log holds all that the snapshot would have, so nothing is in doubt. */
    private void notWritten(IOException cause) {
        writing = false;
        failures++;
        retryAt = nanos.getAsLong() + SnapshotPolicy.pause(failures).toNanos();
        if (failures == 1) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "no snapshot can be written, so the log grows until its disk is full and this member halts: free"
                            + " space there; it is tried again on its own, at least every 10 minutes: {0}",
                    cause.getMessage());
        }
    }

    private static void complete(@Nullable CompletableFuture<Void> done) {
        if (done != null) {
            done.complete(null);
        }
    }
}
