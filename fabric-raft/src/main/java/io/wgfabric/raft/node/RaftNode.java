package io.wgfabric.raft.node;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftSettings;
import io.wgfabric.raft.net.RaftConnectionManager;
import io.wgfabric.raft.net.RaftMemberAuthorizer;
import io.wgfabric.raft.net.TransportConfig;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A running Raft member, which creates its components and wires them together.
 *
 * <p>{@link RaftBackgroundThreads} runs the {@code raft} and {@code apply} threads; the other threads belong to
 * {@link RaftExecutors} and to the event loop of {@link RaftConnectionManager}, which calls the listener methods.
 */
public final class RaftNode implements RaftConnectionManager.Listener {
    private static final System.Logger LOG = System.getLogger(RaftNode.class.getName());
    private static final long TIMER_MILLIS = 10;

    private final String self;
    private final boolean bootstrap;

    private final RaftExecutors executors;
    private final RaftStorage storage;
    private final RaftBackgroundThreads engine;
    private final RaftMemberAuthorizer authorizer;
    private final RaftConnectionManager connections;
    private final RaftProposalTracker proposals;
    private final FrameDispatcher dispatcher;
    private final ClusterBootstrapper bootstrapper;
    private final RaftConnectivityReporter connectivity;

    private volatile @Nullable ReplicatedStateMachine replica;
    private boolean started;
    private boolean closed;

    public RaftNode(
            String cluster,
            long epoch,
            String self,
            Path directory,
            boolean bootstrap,
            TransportConfig transportConfig,
            RaftSettings settings,
            SnapshotPolicy snapshotPolicy,
            int maxPending,
            Predicate<String> memberFilter) {
        String group = epoch == 1 ? cluster : cluster + "." + epoch;
        this.self = self;
        this.bootstrap = bootstrap;
        RaftEventQueue mailbox = new RaftEventQueue();
        this.executors = new RaftExecutors(self);
        this.storage = new RaftStorage(cluster, self, directory);
        this.engine = new RaftBackgroundThreads(self, settings, snapshotPolicy, mailbox, executors, this::halt);
        this.authorizer = new RaftMemberAuthorizer(memberFilter, engine::configuration);
        long incarnation = new SecureRandom().nextLong() | 1; // never 0, which means no origin
        this.connections = new RaftConnectionManager(
                transportConfig,
                transportConfig.handshake(group, self, incarnation),
                authorizer,
                engine::keepaliveTimeoutMillis,
                this);
        this.proposals = new RaftProposalTracker(
                self,
                incarnation,
                maxPending,
                this::send,
                mailbox,
                executors::runCallback,
                System::nanoTime,
                () -> NoLeaderErrorFormatter.of(status()));
        this.dispatcher = new FrameDispatcher(authorizer, mailbox, proposals, executors, () -> replica);
        this.bootstrapper = new ClusterBootstrapper(self, connections, storage, engine::executeDiskTask);
        this.connectivity = new RaftConnectivityReporter(mailbox, connections);
    }

    public long rejectionCount() {
        return authorizer.rejectionCount();
    }

    public synchronized void start(ReplicatedStateMachine target) {
        if (started || closed) {
            throw new IllegalStateException("cannot start the Raft log: it was already started or closed");
        }
        started = true;
        replica = target;
        try {
            startEngine(target);
        } catch (IOException | RuntimeException e) {
            releaseResources();
            throw e instanceof ReplicatedLogException logException
                    ? logException
                    : new ReplicatedLogException(
                            Outcome.NOT_APPLIED, "member " + self + " cannot start: " + e.getMessage(), e);
        }
        executors.startTicking(TIMER_MILLIS, this::tick);
    }

    private void startEngine(ReplicatedStateMachine target) throws IOException {
        WriteAheadLog wal = storage.open();
        connections.setBootstrapId(wal.bootstrapId());
        connections.start();
        if (bootstrap && wal.isNew()) {
            bootstrapper.bootstrapIfNoCluster(wal);
        }
        RaftCore core = engine.newCore(wal);
        bootstrapper.assignBootstrapId(wal, core.configuration());
        engine.start(core, wal, target, proposals, this::send);
    }

    /** Runs this member's periodic tasks once. Returns whether another run is needed. */
    private boolean tick() {
        proposals.tick();
        connectivity.sendIfPending();
        return proposals.needsTick() || connectivity.isPending();
    }

    private boolean send(String member, RaftFrame frame) {
        return connections.send(member, RaftFrame.encode(frame));
    }

    @Override
    public void onFrame(String from, byte[] payload) {
        dispatcher.dispatch(from, payload);
    }

    @Override
    public void onConnectivityChange() {
        bootstrapper.adoptBootstrapId();
        connectivity.onChange();
        executors.notifyListeners();
    }

    /** Halts this member permanently after an error that leaves the disk or the replica in an unknown state. */
    private void halt(Throwable cause) {
        if (!engine.markHalted()) {
            return;
        }
        LOG.log(System.Logger.Level.ERROR, "Halting member " + self + ": " + cause.getMessage(), cause);
        engine.stop();
        proposals.stop(cause);
        executors.newThread("disconnect", connections::close).start();
        ReplicatedStateMachine target = replica;
        if (target != null) {
            executors.runCallback(() -> target.onHalt(cause));
        }
        executors.notifyListeners();
    }

    public CompletableFuture<byte[]> append(byte[] command, Duration timeout) {
        if (command.length > ReplicatedLog.MAX_COMMAND_BYTES) {
            return CompletableFuture.failedFuture(new ReplicatedLogException(
                    Outcome.NOT_APPLIED,
                    "command is too large: " + command.length + " bytes; must be at most "
                            + ReplicatedLog.MAX_COMMAND_BYTES));
        }
        return withTimer(proposals.append(command, timeout));
    }

    private <T> CompletableFuture<T> withTimer(CompletableFuture<T> request) {
        executors.scheduleTick();
        return request;
    }

    public void setMeter(RaftLogMetricsListener newMeter) {
        storage.setMeter(newMeter);
    }

    public long snapshotBytes() {
        return storage.snapshotBytes();
    }

    public CompletableFuture<Void> barrier(Duration timeout) {
        return withTimer(proposals.query(PendingRaftQuery.Kind.READ, "", timeout));
    }

    public CompletableFuture<Void> addVoter(String id, Duration timeout) {
        return withTimer(proposals.query(PendingRaftQuery.Kind.ADD_VOTER, id, timeout));
    }

    public CompletableFuture<Void> removeVoter(String id, Duration timeout) {
        return withTimer(proposals.query(PendingRaftQuery.Kind.REMOVE_VOTER, id, timeout));
    }

    public CompletableFuture<Void> snapshot() {
        return engine.snapshot();
    }

    public RaftMemberStatus status() {
        return engine.status(connections::connected);
    }

    public void onStatusChange(Runnable listener) {
        executors.addListener(listener);
    }

    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        dispatcher.setDatagramListener(listener);
    }

    public void broadcast(byte[] datagram) {
        if (datagram.length > ReplicatedLog.MAX_DATAGRAM_BYTES) {
            throw new IllegalArgumentException("datagram is too large: " + datagram.length + " bytes; must be at most "
                    + ReplicatedLog.MAX_DATAGRAM_BYTES);
        }
        RaftFrame frame = new RaftFrame.Datagram(datagram);
        for (String id : connections.connected()) {
            if (!id.equals(self)) {
                send(id, frame);
            }
        }
    }

    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        engine.transferLeadership();
        boolean wasRunning = engine.markHalted();
        engine.stop();
        proposals.stop(new ReplicatedLogException(Outcome.UNKNOWN, "member " + self + " was closed"));
        releaseResources();
        if (wasRunning) {
            executors.notifyListeners();
        }
        executors.close();
    }

    private void releaseResources() {
        engine.stop();
        connections.close();
        engine.join();
        storage.close();
    }
}
