package io.wgfabric.raft.node;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftMessage;
import io.wgfabric.raft.wal.SnapshotStore;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class LogApplierTest {
    private final RaftEventQueue mailbox = new RaftEventQueue();
    private final AtomicLong nanos = new AtomicLong(-5);
    private final CountDownLatch applyLatch = new CountDownLatch(1);
    private final CountDownLatch encodeLatch = new CountDownLatch(1);

    /**
     * A state machine that blocks until the test releases it. Both applying a command and encoding a snapshot block.
     */
    private final ReplicatedStateMachine blockingReplica = new ReplicatedStateMachine() {
        @Override
        public byte[] apply(long index, byte[] command) {
            await(applyLatch);
            return command;
        }

        @Override
        public Supplier<byte[]> snapshot() {
            return () -> {
                await(encodeLatch);
                return new byte[1];
            };
        }

        private void await(CountDownLatch latch) {
            try {
                latch.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void restore(byte[] snapshot) {
            throw new IllegalStateException("unexpected snapshot restore");
        }

        @Override
        public void onHalt(Throwable cause) {
            throw new IllegalStateException(cause);
        }
    };

    @Test
    void applyBacklogBlocksEntriesButNotHeartbeats(@TempDir Path directory) throws Exception {
        byte[] large = new byte[1 << 20];
        List<RaftEntry> backlog = LongStream.rangeClosed(1, 65)
                .mapToObj(index -> new RaftEntry(index, 1, RaftEntry.Kind.COMMAND, 1, index, large))
                .toList();
        RaftEvent entries = appendRequest(backlog.subList(0, 1));
        RaftEvent command = new RaftEvent.Proposal(1, "b", 1, 1, large);
        try (WriteAheadLog wal = WriteAheadLog.open(directory, "test")) {
            LogApplier applier = applier(wal, Runnable::run);
            mailbox.setBackpressure(applier::isBacklogged);
            Thread applyThread = new Thread(applier);
            applyThread.start();
            assertTrue(mailbox.offer(entries) && mailbox.offer(command));
            applier.submit(backlog);
            assertTrue(applier.isBacklogged());
            assertFalse(mailbox.offer(entries) || mailbox.offer(command));
            assertTrue(mailbox.offer(appendRequest(List.of())), "heartbeats must be accepted despite the backlog");
            applyLatch.countDown();
            await().atMost(Duration.ofSeconds(10)).until(() -> mailbox.offer(entries) && mailbox.offer(command));
            applier.stop();
            applyThread.join(10_000);
        }
    }

    @Test
    void keepsApplyingWhileSnapshotIsEncoded(@TempDir Path directory) throws Exception {
        ExecutorService writer = Executors.newSingleThreadExecutor();
        try (WriteAheadLog wal = WriteAheadLog.open(directory, "test")) {
            applyLatch.countDown();
            LogApplier applier = applier(wal, writer);
            applier.submit(List.of(command(1)));
            CompletableFuture<Void> snapshot = applier.submitSnapshot();
            applier.submit(List.of(command(2)));
            applier.runPendingTasks();
            assertEquals(2, applier.appliedIndex());
            assertFalse(snapshot.isDone());
            encodeLatch.countDown();
            snapshot.get(10, TimeUnit.SECONDS);
            SnapshotStore.StoredSnapshot stored = wal.snapshots().latest();
            assertEquals(1, stored == null ? 0 : stored.meta().index());
        } finally {
            writer.shutdownNow();
        }
    }

    @Test
    void retriesFailedSnapshotWithBackoff(@TempDir Path directory) throws Exception {
        applyLatch.countDown();
        encodeLatch.countDown();
        AtomicInteger failures = new AtomicInteger();
        Path obstacle = directory.resolve(String.format(Locale.ROOT, "%020d.snapshot.tmp", 1));
        try (WriteAheadLog wal = WriteAheadLog.open(directory, "test")) {
            wal.setMeter(new FailureCountingMeter(failures));
            LogApplier applier = applier(wal, Runnable::run);
            Files.createDirectories(obstacle.resolve("full"));
            applier.submit(List.of(command(1)));
            CompletableFuture<Void> snapshot = applier.submitSnapshot();
            applier.runPendingTasks();
            assertThrows(ExecutionException.class, () -> snapshot.get(10, TimeUnit.SECONDS));
            applier.runPendingTasks();
            for (int backoffSeconds : new int[] {10, 20, 40, 80, 160, 320, 600, 600}) {
                int before = failures.get();
                nanos.addAndGet(TimeUnit.SECONDS.toNanos(backoffSeconds) - 1);
                applier.runPendingTasks();
                assertEquals(before, failures.get(), "must not retry before " + backoffSeconds + " s");
                nanos.incrementAndGet();
                applier.runPendingTasks();
                applier.runPendingTasks();
                assertEquals(before + 1, failures.get(), "must retry after " + backoffSeconds + " s");
            }
            applier.submit(List.of(command(2)));
            applier.runPendingTasks();
            assertEquals(2, applier.appliedIndex());

            nanos.addAndGet(TimeUnit.SECONDS.toNanos(600));
            applier.runPendingTasks();
            SnapshotStore.StoredSnapshot stored = wal.snapshots().latest();
            assertEquals(2, stored == null ? 0 : stored.meta().index(), "the snapshot at the next index must succeed");
        }
    }

    private record FailureCountingMeter(AtomicInteger failures) implements RaftLogMetricsListener {
        @Override
        public void entriesWritten(int entries, long nanos) {}

        @Override
        public void snapshotWritten(long nanos) {}

        @Override
        public void snapshotFailed() {
            failures.incrementAndGet();
        }

        @Override
        public void commandApplied(long nanos) {}
    }

    @Test
    void snapshotThresholdsAreStaggeredAcrossMembers() {
        SnapshotPolicy policy = new SnapshotPolicy(20_000, 1 << 20, 100);
        List<Long> entries = Stream.of("m1", "m2", "m3", "m4", "m5")
                .map(member -> policy.staggeredFor(member).entries())
                .sorted()
                .toList();
        assertTrue(entries.get(0) >= 15_000 && entries.get(4) <= 20_000, entries.toString());
        for (int i = 1; i < entries.size(); i++) {
            assertTrue(entries.get(i) - entries.get(i - 1) > 500, entries.toString());
        }
        assertEquals(1, new SnapshotPolicy(1, 1, 0).staggeredFor("m1").entries());
    }

    private LogApplier applier(WriteAheadLog wal, Executor writer) {
        RaftProposalTracker proposals = new RaftProposalTracker(
                "a", 7, 10, (member, frame) -> true, mailbox, Runnable::run, System::nanoTime, () -> "no quorum");
        return new LogApplier(
                blockingReplica,
                proposals,
                wal.snapshots(),
                new SnapshotPolicy(1000, Long.MAX_VALUE / 8, 0),
                mailbox,
                writer,
                () -> false,
                nanos::get,
                failure -> {
                    throw new IllegalStateException(failure);
                });
    }

    private static RaftEntry command(long index) {
        return new RaftEntry(index, 1, RaftEntry.Kind.COMMAND, 1, index, new byte[1]);
    }

    private static RaftEvent appendRequest(List<RaftEntry> entries) {
        return new RaftEvent.MessageReceived("b", new RaftMessage.AppendRequest(1, 0, 0, 0, 0, entries));
    }
}
