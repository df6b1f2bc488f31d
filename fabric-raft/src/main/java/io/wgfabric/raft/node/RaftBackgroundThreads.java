package io.wgfabric.raft.node;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftSettings;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a member's two threads: {@code raft} for the protocol and the on-disk log, and {@code apply} for the state
 * machine. Its state may be read at any time, from any thread; the caller serializes startup and {@link #join}.
 */
final class RaftBackgroundThreads {
    private final String self;
    private final RaftSettings settings;
    private final SnapshotPolicy snapshotPolicy;
    private final RaftEventQueue mailbox;
    private final RaftExecutors executors;
    private final Consumer<Throwable> onFatalError;
    private final Object haltLock = new Object();
    private volatile boolean halted;
    private volatile @Nullable RaftLoop loop;
    private volatile @Nullable LogApplier applier;
    private @Nullable Thread raftThread;
    private @Nullable Thread applyThread;

    RaftBackgroundThreads(
            String self,
            RaftSettings settings,
            SnapshotPolicy snapshotPolicy,
            RaftEventQueue mailbox,
            RaftExecutors executors,
            Consumer<Throwable> onFatalError) {
        this.self = self;
        this.settings = settings;
        this.snapshotPolicy = snapshotPolicy;
        this.mailbox = mailbox;
        this.executors = executors;
        this.onFatalError = onFatalError;
    }

    RaftCore newCore(WriteAheadLog storage) {
        SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
        return new RaftCore(self, settings, random::nextLong, storage.persistentState());
    }

    /**
     * Starts the Raft thread and the state machine thread. First restores the replica from the snapshot and the
     * committed entries.
     */
    void start(
            RaftCore core,
            WriteAheadLog storage,
            ReplicatedStateMachine target,
            RaftProposalTracker proposals,
            FrameSender network)
            throws IOException {
        LogApplier logApplier = new LogApplier(
                target,
                proposals,
                storage.snapshots(),
                snapshotPolicy,
                mailbox,
                this::executeDiskTask,
                () -> loop != null && loop.isSendingSnapshot(),
                System::nanoTime,
                onFatalError);
        RaftLoop raftLoop = new RaftLoop(
                self, core, storage, mailbox, network, proposals, logApplier, executors::notifyListeners, onFatalError);
        logApplier.restore();
        applier = logApplier;
        loop = raftLoop;
        raftLoop.replay();
        mailbox.setBackpressure(logApplier::isBacklogged);
        applyThread = executors.newThread("apply", logApplier);
        raftThread = executors.newThread("raft", raftLoop);
        applyThread.start();
        raftThread.start();
    }

    /** Runs a task on the snapshot thread. Any failure is fatal. */
    void executeDiskTask(Runnable task) {
        executors.snapshotExecutor().execute(() -> {
            try {
                task.run();
            } catch (Throwable e) {
                onFatalError.accept(e);
            }
        });
    }

    private RaftLoop.@Nullable RaftCoreStatus publishedState() {
        RaftLoop raftLoop = loop;
        return raftLoop == null ? null : raftLoop.publishedState();
    }

    /** Returns the time after which an unresponsive member is considered dead. It equals two election timeouts. */
    long keepaliveTimeoutMillis() {
        RaftLoop.RaftCoreStatus state = publishedState();
        return 2 * (state == null ? settings.electionMillis() : state.electionMillis());
    }

    VoterConfiguration configuration() {
        RaftLoop.RaftCoreStatus state = publishedState();
        return state == null ? VoterConfiguration.NONE : state.configuration();
    }

    CompletableFuture<Void> snapshot() {
        LogApplier logApplier = applier;
        if (logApplier == null || halted) {
            return CompletableFuture.failedFuture(
                    new ReplicatedLogException(Outcome.NOT_APPLIED, "this Raft member is not running"));
        }
        return logApplier.submitSnapshot();
    }

    RaftMemberStatus status(Supplier<Set<String>> connected) {
        RaftLoop raftLoop = loop;
        LogApplier logApplier = applier;
        if (raftLoop == null || logApplier == null) {
            return new RaftMemberStatus(
                    self, RaftMemberStatus.Role.LEARNER, null, 0, 0, 0, new TreeSet<>(), connected.get());
        }
        RaftLoop.RaftCoreStatus state = raftLoop.publishedState();
        boolean stopped = halted;
        return new RaftMemberStatus(
                self,
                stopped ? RaftMemberStatus.Role.HALTED : state.roleOf(self),
                stopped ? null : state.leader(),
                state.term(),
                state.commitIndex(),
                logApplier.appliedIndex(),
                state.configuration().voters(),
                connected.get());
    }

    /** Transfers leadership to another voter, waiting up to two election timeouts. */
    void transferLeadership() {
        RaftLoop raftLoop = loop;
        if (raftLoop == null || halted) {
            return;
        }
        long deadline = System.nanoTime()
                + TimeUnit.MILLISECONDS.toNanos(2 * raftLoop.publishedState().electionMillis());
        boolean requested = false;
        while (raftLoop.publishedState().role() == RaftCore.Role.LEADER
                && raftLoop.publishedState().configuration().voters().size() > 1
                && System.nanoTime() < deadline) {
            if (!requested) {
                requested = mailbox.offer(new RaftEvent.TransferLeadership(null));
            }
            LockSupport.parkNanos(2_000_000);
        }
    }

    /** Marks the member as permanently halted. Returns false if it already was. */
    boolean markHalted() {
        synchronized (haltLock) {
            boolean wasRunning = !halted;
            halted = true;
            return wasRunning;
        }
    }

    void stop() {
        RaftLoop raftLoop = loop;
        if (raftLoop != null) {
            raftLoop.stop();
        }
        LogApplier logApplier = applier;
        if (logApplier != null) {
            logApplier.stop();
        }
    }

    void join() {
        if (raftThread != null) {
            RaftExecutors.join(raftThread);
        }
        if (applyThread != null) {
            RaftExecutors.join(applyThread);
        }
    }
}
