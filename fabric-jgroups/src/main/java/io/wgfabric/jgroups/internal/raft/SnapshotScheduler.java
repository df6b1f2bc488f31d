package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.jgroups.internal.raft.PendingRequests.Request;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.jgroups.internal.storage.Snapshot;
import io.wgfabric.protocol.internal.storage.FileErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Takes snapshots and compacts the log. Encoding and writing happen on another thread, so commands are not delayed. */
final class SnapshotScheduler {
    private static final System.Logger LOG = System.getLogger(SnapshotScheduler.class.getName());

    /** The size up to which the log may grow while another member is catching up from it. */
    private static final long MAX_POSTPONED_BYTES = 64 << 20;

    /** How long a snapshot is postponed after the last sign of a lagging member, in election timeouts. */
    private static final int POSTPONEMENT_TIMEOUTS = 8;

    /** The result of a write. {@code failure} is null if it succeeded. */
    private record Result(long index, @Nullable String failure) {}

    private final DurableLog storage;
    private final StateMachineAdapter machine;
    private final RaftTiming timing;
    private final Executor writer;
    private final Runnable wakeUp;
    private final Supplier<RaftLogMetricsListener> metrics;
    private final long thresholdBytes;
    private final List<Request> waiting = new ArrayList<>();
    private @Nullable List<Request> inProgress;
    private volatile @Nullable Result result;
    private long appendedBytes;
    private long postponedUntil;

    /**
     * @param intervalBytes the size of the entries between snapshots. It is lowered by up to a quarter at random, so
     *     that the members do not slow down or run out of disk space together
     * @param wakeUp makes the Raft thread call {@link #tick}
     */
    SnapshotScheduler(
            DurableLog storage,
            StateMachineAdapter machine,
            RaftTiming timing,
            long intervalBytes,
            Executor writer,
            Runnable wakeUp,
            Supplier<RaftLogMetricsListener> metrics) {
        this.storage = storage;
        this.machine = machine;
        this.timing = timing;
        this.writer = writer;
        this.wakeUp = wakeUp;
        this.metrics = metrics;
        thresholdBytes = intervalBytes - ThreadLocalRandom.current().nextLong(intervalBytes / 4 + 1);
        appendedBytes = storage.sizeInBytes();
    }

    void onAppended(int bytes) {
        appendedBytes += bytes;
    }

    /** Keeps the current snapshot and entries. Otherwise, a member on a slow link would start over with each snapshot. */
    void postpone() {
        postponedUntil = timing.now() + POSTPONEMENT_TIMEOUTS * timing.electionTimeout();
    }

    /** Takes a snapshot of everything that has been applied, and then completes the request. */
    void request(Request request) {
        waiting.add(request);
    }

    /** Takes a snapshot at once, because the stored one is unusable. */
    void replace() {
        appendedBytes = Math.max(thresholdBytes, MAX_POSTPONED_BYTES);
    }

    void tick() {
        Result finished = result;
        if (inProgress != null && finished != null) {
            storage.truncate(finished.index());
            String failure = finished.failure();
            inProgress.forEach(request -> {
                if (failure == null) {
                    request.complete(new byte[0]);
                } else {
                    request.fail(failure);
                }
            });
            inProgress = null;
            result = null;
        }
        boolean postponed = timing.now() < postponedUntil && appendedBytes < MAX_POSTPONED_BYTES;
        if (inProgress == null && (!waiting.isEmpty() || (appendedBytes >= thresholdBytes && !postponed))) {
            inProgress = List.copyOf(waiting);
            waiting.clear();
            appendedBytes = 0;
            Supplier<Snapshot> snapshot = machine.capture();
            writer.execute(() -> {
                result = write(snapshot);
                wakeUp.run();
            });
        }
    }

    /** A failure is not fatal, because the log is still complete. */
    private Result write(Supplier<Snapshot> captured) {
        long start = System.nanoTime();
        try {
            Snapshot snapshot = captured.get();
            storage.snapshots().write(snapshot);
            metrics.get().snapshotWritten(System.nanoTime() - start);
            return new Result(snapshot.index(), null);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            String message = "cannot write a Raft snapshot: " + FileErrors.describe(e);
            if (!machine.isStopped()) {
                LOG.log(System.Logger.Level.WARNING, "The Raft log keeps growing: {0}", message);
                metrics.get().snapshotFailed();
            }
            return new Result(0, message);
        }
    }
}
