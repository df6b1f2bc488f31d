package io.wgfabric.jgroups.stack;

import io.wgfabric.core.log.LogException;
import io.wgfabric.core.log.LogException.Outcome;
import io.wgfabric.core.log.LogMetricsListener;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.log.Replica;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.jgroups.net.ConnectionManager;
import io.wgfabric.jgroups.net.FrameType;
import io.wgfabric.jgroups.net.PeerAuthorizer;
import io.wgfabric.jgroups.net.TransportConfig;
import io.wgfabric.jgroups.raft.RaftCore;
import io.wgfabric.jgroups.raft.RaftEvent;
import io.wgfabric.jgroups.raft.RaftSettings;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import io.wgfabric.jgroups.wal.SnapshotStore;
import io.wgfabric.jgroups.wal.WriteAheadLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jgroups.JChannel;
import org.jspecify.annotations.Nullable;

/**
 * A running Raft member, which creates its components and wires them together.
 *
 * <p>The {@code raft} thread owns the core and the on-disk log, and the {@code apply} thread owns the replica; the
 * other threads belong to {@link RaftExecutors}. The event loop of {@link ConnectionManager} decodes frames and puts
 * them into the mailbox.
 */
public final class RaftNode implements ConnectionManager.Listener {
    private static final System.Logger LOG = System.getLogger(RaftNode.class.getName());
    private static final long TIMER_MILLIS = 10;

    /** How long a bootstrapping member waits for responses from members that may already have a cluster. */
    private static final long BOOTSTRAP_DISCOVERY_MILLIS = 3000;
    /**
     * How long to wait for connections before joining the JGroups channel, so that this member does not start in a
     * singleton view.
     */
    private static final long VIEW_DISCOVERY_MILLIS = 500;

    private static final Duration PROTOCOL_CALL_TIMEOUT = Duration.ofSeconds(10);

    private final String cluster;
    private final String group;
    private final String self;
    private final Path directory;
    private final boolean bootstrap;
    private final RaftSettings settings;
    private final SnapshotPolicy snapshotPolicy;

    private final RaftMailbox mailbox = new RaftMailbox();
    private final PeerAuthorizer authorizer;
    private final ConnectionManager connections;
    private final JGroupsTransport transport;
    private final FabricRaftProtocol raft;
    private final PendingProposals proposals;
    private final RaftExecutors executors;
    private final Object haltLock = new Object();
    private volatile @Nullable BiConsumer<String, byte[]> datagramListener;
    private volatile LogMetricsListener meter = LogMetricsListener.NONE;

    private volatile @Nullable Replica replica;
    private volatile @Nullable RaftLoop loop;
    private volatile @Nullable LogApplier applier;
    private volatile @Nullable Throwable haltCause;
    private volatile @Nullable JChannel channel;
    private volatile @Nullable WriteAheadLog wal;
    private volatile boolean connectivityDirty;
    private @Nullable Thread raftThread;
    private @Nullable Thread applyThread;
    private boolean started;
    private boolean closed;

    /**
     * Creates a node without starting it.
     *
     * @param memberFilter tests which member IDs may send to this member; called for every message
     */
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
        this.cluster = cluster;
        this.group = epoch == 1 ? cluster : cluster + "." + epoch;
        this.self = self;
        this.directory = directory;
        this.bootstrap = bootstrap;
        this.settings = settings;
        this.snapshotPolicy = snapshotPolicy;
        this.executors = new RaftExecutors(self);
        this.authorizer = new PeerAuthorizer(memberFilter, this::configuration);
        long incarnation = new SecureRandom().nextLong() | 1; // never 0, which means no origin
        this.connections = new ConnectionManager(
                transportConfig,
                transportConfig.handshake(group, self, incarnation),
                authorizer,
                this::keepaliveTimeoutMillis,
                this);
        this.transport = new JGroupsTransport(self, connections::send, authorizer);
        this.raft = new FabricRaftProtocol(self, new RaftProtocolAdapter(this));
        this.proposals = new PendingProposals(
                self,
                incarnation,
                maxPending,
                this::send,
                mailbox,
                executors::runCallback,
                System::nanoTime,
                () -> NoLeaderMessage.of(status()));
        executors.addListener(raft::publishRoleChange);
    }

    /** Returns the number of connections and messages rejected as unauthorized. */
    public long rejectionCount() {
        return authorizer.rejectionCount();
    }

    /** Returns the time after which an unresponsive member is considered dead: two election timeouts. */
    private long keepaliveTimeoutMillis() {
        RaftLoop raftLoop = loop;
        return 2
                * (raftLoop == null
                        ? settings.electionMillis()
                        : raftLoop.publishedState().electionMillis());
    }

    private VoterConfiguration configuration() {
        RaftLoop raftLoop = loop;
        return raftLoop == null
                ? VoterConfiguration.NONE
                : raftLoop.publishedState().configuration();
    }

    /**
     * Returns the JGroups channel, creating it on the first call. {@link #start} connects it, and only this node may
     * connect or close it.
     */
    public synchronized JChannel channel() {
        JChannel result = channel;
        if (result == null) {
            try {
                result = JGroupsStack.createChannel(self, transport, connections::connected, raft);
            } catch (Exception e) {
                throw new LogException(
                        Outcome.NOT_APPLIED,
                        "member " + self + " cannot create its JGroups channel: " + e.getMessage(),
                        e);
            }
            channel = result;
        }
        return result;
    }

    public synchronized void start(Replica target) {
        if (started || closed) {
            throw new IllegalStateException("the log has already been started or closed");
        }
        started = true;
        replica = target;
        try {
            open(target);
            connect();
        } catch (Exception e) {
            releaseResources();
            throw e instanceof LogException logException
                    ? logException
                    : new LogException(Outcome.NOT_APPLIED, "member " + self + " cannot start: " + e.getMessage(), e);
        }
        executors.startTicking(TIMER_MILLIS, this::tick);
    }

    /** Runs one timer tick and returns whether another is needed. */
    private boolean tick() {
        proposals.tick();
        reportConnectivity();
        return proposals.needsTick() || connectivityDirty;
    }

    private void open(Replica target) throws IOException {
        WriteAheadLog storage = WriteAheadLog.open(directory, WriteAheadLog.owner(cluster, self));
        wal = storage;
        storage.setMeter(meter);
        connections.setBootstrapId(storage.bootstrapId());
        connections.start();
        if (bootstrap && storage.isNew()) {
            bootstrapIfNoCluster(storage);
        }
        SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
        RaftCore core = new RaftCore(self, settings, random::nextLong, storage.persistentState());
        assignBootstrapId(storage, core.configuration());
        LogApplier logApplier = new LogApplier(
                target,
                proposals,
                storage.snapshots(),
                snapshotPolicy,
                mailbox,
                task -> executors.snapshotExecutor().execute(() -> runOrHalt(task)),
                () -> loop != null && loop.isSendingSnapshot(),
                System::nanoTime,
                this::halt);
        RaftLoop raftLoop = new RaftLoop(
                self,
                core,
                storage,
                mailbox,
                this::send,
                proposals,
                logApplier,
                executors::notifyListeners,
                this::halt);
        logApplier.restore();
        applier = logApplier;
        loop = raftLoop;
        raftLoop.replay();
        mailbox.setBackpressure(logApplier::isBacklogged);
    }

    /**
     * Bootstraps a new cluster unless another member already has one. In that case this member has lost its data or was
     * bootstrapped by mistake, and a second cluster with the same name would split it from the first.
     */
    private void bootstrapIfNoCluster(WriteAheadLog storage) throws IOException {
        connections.awaitInitialDiscovery(BOOTSTRAP_DISCOVERY_MILLIS);
        if (connections.bootstrapId() == 0) {
            storage.bootstrap(self);
        } else {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Member {0} is not bootstrapping a new cluster: other"
                            + " members already have one; joining it instead",
                    self);
        }
    }

    /**
     * Generates a random bootstrap ID if there is none and this member is the only voter, which means that it has
     * bootstrapped or restored the cluster.
     */
    private void assignBootstrapId(WriteAheadLog storage, VoterConfiguration configuration) throws IOException {
        if (storage.bootstrapId() == 0 && configuration.equals(VoterConfiguration.of(List.of(self)))) {
            long bootstrapId = new SecureRandom().nextLong() | 1;
            storage.saveBootstrapId(bootstrapId);
            connections.setBootstrapId(bootstrapId);
        }
    }

    private void runOrHalt(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            halt(e);
        }
    }

    /** Starts the threads before connecting the channel, so that the log does not wait for a JGroups view. */
    private void connect() throws Exception {
        LogApplier logApplier = applier;
        RaftLoop raftLoop = loop;
        if (logApplier != null && raftLoop != null) {
            applyThread = executors.newThread("apply", logApplier);
            raftThread = executors.newThread("raft", raftLoop);
            applyThread.start();
            raftThread.start();
        }
        connections.awaitInitialDiscovery(VIEW_DISCOVERY_MILLIS);
        channel().connect(group);
    }

    private boolean send(String member, RaftFrame frame) {
        return connections.send(member, FrameType.RAFT, RaftFrame.encode(frame));
    }

    @Override
    public void onFrame(String from, FrameType type, byte[] payload) {
        if (type == FrameType.JGROUPS) {
            transport.onPeerMessage(from, payload);
            return;
        }
        RaftFrame frame;
        try {
            frame = RaftFrame.decode(payload, 0, payload.length);
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "Dropping malformed frame from {0}: {1}", from, e.getMessage());
            return;
        }
        boolean isRequest = frame instanceof RaftFrame.ForwardedProposal
                || frame instanceof RaftFrame.QueryRequest
                || frame instanceof RaftFrame.Datagram;
        if (isRequest ? !authorizer.maySendRequests(from) : !authorizer.mayReplicate(from)) {
            authorizer.recordRejection(from, "not a known manager in the cluster state");
        } else if (frame instanceof RaftFrame.ConsensusMessage consensus) {
            mailbox.offer(new RaftEvent.MessageReceived(from, consensus.message()));
        } else if (frame instanceof RaftFrame.Datagram datagram) {
            BiConsumer<String, byte[]> listener = datagramListener;
            if (listener != null) {
                executors.runSafely(() -> listener.accept(from, datagram.bytes()));
            }
        } else if (frame instanceof RaftFrame.ForwardedProposal proposal) {
            handleForwarded(from, proposal);
        } else {
            proposals.handleFrame(from, frame);
        }
    }

    private void handleForwarded(String from, RaftFrame.ForwardedProposal proposal) {
        Replica target = replica;
        if (target == null) {
            return;
        }
        byte[] command;
        try {
            command = target.onProposal(from, proposal.command());
        } catch (RuntimeException e) {
            authorizer.recordRejection(from, "forwarded command is invalid: " + e.getMessage());
            return;
        }
        proposals.handleFrame(
                from,
                new RaftFrame.ForwardedProposal(proposal.term(), proposal.origin(), proposal.requestId(), command));
    }

    @Override
    public void onConnectivityChange() {
        if (connections.bootstrapId() == 0) {
            connections.connected().stream()
                    .map(connections::handshakeOf)
                    .filter(handshake -> handshake != null && handshake.bootstrapId() != 0)
                    .findFirst()
                    .ifPresent(handshake -> {
                        connections.setBootstrapId(handshake.bootstrapId());
                        executors.snapshotExecutor().execute(() -> runOrHalt(this::persistBootstrapId));
                    });
        }
        connectivityDirty = true;
        reportConnectivity();
        executors.notifyListeners();
    }

    /**
     * Reports the connected members to the core. The event must not be lost, so the next tick retries if the mailbox is
     * full.
     */
    private void reportConnectivity() {
        if (connectivityDirty) {
            connectivityDirty = false;
            connectivityDirty |= !mailbox.offer(new RaftEvent.ConnectivityChanged(connections.connected()));
        }
    }

    /** Persists the bootstrap ID learned from other members, if this member started without one. */
    private void persistBootstrapId() {
        WriteAheadLog storage = wal;
        if (storage != null) {
            try {
                if (storage.bootstrapId() == 0) {
                    storage.saveBootstrapId(connections.bootstrapId());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Halts this member permanently after an error that leaves the disk or the replica in an unknown state. */
    private void halt(Throwable cause) {
        synchronized (haltLock) {
            if (haltCause != null) {
                return;
            }
            haltCause = cause;
        }
        LOG.log(System.Logger.Level.ERROR, "Halting member " + self + ": " + cause.getMessage(), cause);
        stopThreads();
        proposals.stop(cause);
        JChannel currentChannel = channel;
        if (currentChannel != null) {
            executors.newThread("leave", currentChannel::close).start();
        }
        executors.newThread("disconnect", connections::close).start();
        Replica target = replica;
        if (target != null) {
            executors.runCallback(() -> target.onHalt(cause));
        }
        executors.notifyListeners();
    }

    private void stopThreads() {
        RaftLoop raftLoop = loop;
        if (raftLoop != null) {
            raftLoop.stop();
        }
        LogApplier logApplier = applier;
        if (logApplier != null) {
            logApplier.stop();
        }
    }

    public CompletableFuture<byte[]> append(byte[] command, Duration timeout) {
        if (command.length > ReplicatedLog.MAX_COMMAND_BYTES) {
            return CompletableFuture.failedFuture(new LogException(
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

    /** Sets the meter that records disk latencies. May be called before or after startup. */
    public void setMeter(LogMetricsListener newMeter) {
        meter = newMeter;
        WriteAheadLog storage = wal;
        if (storage != null) {
            storage.setMeter(newMeter);
        }
    }

    /** Returns the size of the latest snapshot, or 0 if there is none. */
    public long snapshotBytes() {
        WriteAheadLog storage = wal;
        SnapshotStore.StoredSnapshot latest =
                storage == null ? null : storage.snapshots().latest();
        return latest == null ? 0 : latest.size();
    }

    public CompletableFuture<Void> barrier(Duration timeout) {
        return withTimer(proposals.query(PendingQuery.Kind.READ, "", timeout));
    }

    public CompletableFuture<Void> addVoter(String id, Duration timeout) {
        return withTimer(proposals.query(PendingQuery.Kind.ADD_VOTER, id, timeout));
    }

    public CompletableFuture<Void> removeVoter(String id, Duration timeout) {
        return withTimer(proposals.query(PendingQuery.Kind.REMOVE_VOTER, id, timeout));
    }

    public CompletableFuture<Void> snapshot() {
        LogApplier logApplier = applier;
        if (logApplier == null || haltCause != null) {
            return CompletableFuture.failedFuture(new LogException(Outcome.NOT_APPLIED, "this member is not running"));
        }
        return logApplier.submitSnapshot();
    }

    public LogStatus status() {
        RaftLoop raftLoop = loop;
        LogApplier logApplier = applier;
        if (raftLoop == null || logApplier == null) {
            return new LogStatus(self, LogStatus.Role.LEARNER, null, 0, 0, 0, new TreeSet<>(), connections.connected());
        }
        RaftLoop.PublishedState state = raftLoop.publishedState();
        boolean stopped = haltCause != null;
        return new LogStatus(
                self,
                stopped ? LogStatus.Role.HALTED : state.roleOf(self),
                stopped ? null : state.leader(),
                state.term(),
                state.commitIndex(),
                logApplier.appliedIndex(),
                state.configuration().voters(),
                connections.connected());
    }

    RaftLoop.@Nullable PublishedState publishedState() {
        RaftLoop raftLoop = loop;
        return raftLoop == null ? null : raftLoop.publishedState();
    }

    public FabricRaftProtocol raft() {
        return raft;
    }

    Duration protocolCallTimeout() {
        return PROTOCOL_CALL_TIMEOUT;
    }

    public void onStatusChange(Runnable listener) {
        executors.addListener(listener);
    }

    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        datagramListener = listener;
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
        transferLeadership();
        boolean wasRunning;
        synchronized (haltLock) {
            wasRunning = haltCause == null;
            if (wasRunning) {
                haltCause = new LogException(Outcome.UNKNOWN, "member " + self + " was closed");
            }
        }
        stopThreads();
        proposals.stop(new LogException(Outcome.UNKNOWN, "member " + self + " was closed"));
        releaseResources();
        if (wasRunning) {
            executors.notifyListeners();
        }
        executors.close();
    }

    /** Transfers leadership to another voter, waiting up to two election timeouts. */
    private void transferLeadership() {
        RaftLoop raftLoop = loop;
        if (raftLoop == null || haltCause != null) {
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

    private void releaseResources() {
        stopThreads();
        JChannel currentChannel = channel;
        if (currentChannel != null) {
            currentChannel.close();
        }
        connections.close();
        if (raftThread != null) {
            RaftExecutors.join(raftThread);
        }
        if (applyThread != null) {
            RaftExecutors.join(applyThread);
        }
        WriteAheadLog storage = wal;
        wal = null;
        if (storage != null) {
            try {
                storage.close();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.WARNING, "Failed to close the Raft log of member " + self, e);
            }
        }
    }
}
