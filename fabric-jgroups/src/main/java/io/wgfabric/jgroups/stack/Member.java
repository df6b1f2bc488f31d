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
import io.wgfabric.jgroups.wal.SnapshotFiles;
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
 * A running member makes its parts and connects them.
 *
 * <p>The {@code raft} thread owns the core and the log on disk, the {@code apply} thread owns the replica; the others
 * are the {@link Crew}'s. The event loop of {@link ConnectionManager} decodes frames and puts them into the mailbox.
 */
public final class Member implements ConnectionManager.Listener {
    private static final System.Logger LOG = System.getLogger(Member.class.getName());
    private static final long TIMER_MILLIS = 10;

    /** The time that a founder waits for an answer of members that may have a cluster. */
    private static final long FOUNDER_MILLIS = 3000;
    /** The time that JGroups waits for connections. Without it this member would begin in a view of its own. */
    private static final long VIEW_MILLIS = 500;

    private static final Duration FACE_TIMEOUT = Duration.ofSeconds(10);

    private final String cluster;
    private final String group;
    private final String self;
    private final Path directory;
    private final boolean bootstrap;
    private final RaftSettings settings;
    private final SnapshotPolicy policy;

    private final Mailbox mailbox = new Mailbox();
    private final PeerAuthorizer gate;
    private final ConnectionManager connections;
    private final ChannelTransport transport;
    private final FabricRaft raft;
    private final Requests requests;
    private final Crew crew;
    private final Object halting = new Object();
    private volatile @Nullable BiConsumer<String, byte[]> datagrams;
    private volatile LogMetricsListener meter = LogMetricsListener.NONE;

    private volatile @Nullable Replica replica;
    private volatile @Nullable RaftLoop loop;
    private volatile @Nullable Applier applier;
    private volatile @Nullable Throwable halted;
    private volatile @Nullable JChannel channel;
    private volatile @Nullable WriteAheadLog wal;
    private volatile boolean untold;
    private @Nullable Thread raftThread;
    private @Nullable Thread applyThread;
    private boolean started;
    private boolean closed;

    /** @param admits the members that may speak to this one, by id; asked for every message */
    public Member(
            String cluster,
            long epoch,
            String self,
            Path directory,
            boolean bootstrap,
            TransportConfig transport,
            RaftSettings settings,
            SnapshotPolicy policy,
            int maxPending,
            Predicate<String> admits) {
        this.cluster = cluster;
        this.group = epoch == 1 ? cluster : cluster + "." + epoch;
        this.self = self;
        this.directory = directory;
        this.bootstrap = bootstrap;
        this.settings = settings;
        this.policy = policy;
        this.crew = new Crew(self);
        this.gate = new PeerAuthorizer(admits, this::configuration);
        long origin = new SecureRandom().nextLong() | 1; // never 0, which means nobody
        this.connections =
                new ConnectionManager(transport, transport.handshake(group, self, origin), gate, this::patience, this);
        this.transport = new ChannelTransport(self, connections::send, gate);
        this.raft = new FabricRaft(self, new MemberFaces(this));
        this.requests = new Requests(
                self,
                origin,
                maxPending,
                this::send,
                mailbox,
                crew::answer,
                System::nanoTime,
                () -> Absence.of(status()));
        crew.listen(raft::tellRole);
    }

    /** Returns how much of what others sent was dropped, because they may not send it. */
    public long refusals() {
        return gate.rejectionCount();
    }

    /** Returns the milliseconds after which a member that owes an answer is taken for dead: two election timeouts. */
    private long patience() {
        RaftLoop raftLoop = loop;
        return 2
                * (raftLoop == null
                        ? settings.electionMillis()
                        : raftLoop.published().electionMillis());
    }

    private VoterConfiguration configuration() {
        RaftLoop raftLoop = loop;
        return raftLoop == null ? VoterConfiguration.NONE : raftLoop.published().configuration();
    }

    /** The channel that {@link #start} connects; made at the first call, and only this member connects or closes it. */
    public synchronized JChannel channel() {
        JChannel made = channel;
        if (made == null) {
            try {
                made = Stack.channel(self, transport, connections::connected, raft);
            } catch (Exception e) {
                throw new LogException(Outcome.NOT_APPLIED, self + " cannot make its channel: " + e.getMessage(), e);
            }
            channel = made;
        }
        return made;
    }

    public synchronized void start(Replica target) {
        if (started || closed) {
            throw new IllegalStateException("a log is started once");
        }
        started = true;
        replica = target;
        try {
            open(target);
            connect();
        } catch (Exception e) {
            release();
            throw e instanceof LogException known
                    ? known
                    : new LogException(Outcome.NOT_APPLIED, self + " cannot start: " + e.getMessage(), e);
        }
        crew.repeat(TIMER_MILLIS, this::tick);
    }

    /** Returns whether something is left to wait for. */
    private boolean tick() {
        requests.tick();
        tellConnected();
        return requests.isWaiting() || untold;
    }

    private void open(Replica target) throws IOException {
        WriteAheadLog disk = WriteAheadLog.open(directory, WriteAheadLog.owner(cluster, self));
        wal = disk;
        disk.measure(meter);
        connections.setBootstrapId(disk.founding());
        connections.start();
        if (bootstrap && disk.isNew()) {
            found(disk);
        }
        SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
        RaftCore core = new RaftCore(self, settings, random::nextLong, disk.restored());
        number(disk, core.configuration());
        Applier feeding = new Applier(
                target,
                requests,
                disk.snapshots(),
                policy,
                mailbox,
                task -> crew.snapshots().execute(() -> runOrHalt(task)),
                () -> loop != null && loop.isSendingSnapshot(),
                System::nanoTime,
                this::halt);
        RaftLoop raftLoop =
                new RaftLoop(self, core, disk, mailbox, this::send, requests, feeding, crew::tellListeners, this::halt);
        feeding.restore();
        applier = feeding;
        loop = raftLoop;
        raftLoop.replay();
        mailbox.heed(feeding::isBehind);
    }

    /**
     * Begins a new cluster, unless one of the others has one already: then this member has lost its data, or was told
     * to found by mistake, and a second cluster of one name would take it away from the first.
     */
    private void found(WriteAheadLog disk) throws IOException {
        connections.awaitInitialDiscovery(FOUNDER_MILLIS);
        if (connections.bootstrapId() == 0) {
            disk.bootstrap(self);
        } else {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} founds no cluster, since others belong to one: it joins that one",
                    self);
        }
    }

    /**
     * Gives the founding a random number if this member is the only voter: then it is the founder, or a restored
     * cluster begins with it.
     */
    private void number(WriteAheadLog disk, VoterConfiguration voters) throws IOException {
        if (disk.founding() == 0 && voters.equals(VoterConfiguration.of(List.of(self)))) {
            long number = new SecureRandom().nextLong() | 1;
            disk.belongsTo(number);
            connections.setBootstrapId(number);
        }
    }

    private void runOrHalt(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            halt(e);
        }
    }

    /** Starts the threads, then connects the channel: the log waits for no view of JGroups. */
    private void connect() throws Exception {
        Applier feeding = applier;
        RaftLoop raftLoop = loop;
        if (feeding != null && raftLoop != null) {
            applyThread = crew.thread("apply", feeding);
            raftThread = crew.thread("raft", raftLoop);
            applyThread.start();
            raftThread.start();
        }
        connections.awaitInitialDiscovery(VIEW_MILLIS);
        channel().connect(group);
    }

    private boolean send(String member, Frame frame) {
        return connections.send(member, FrameType.RAFT, Frame.encode(frame));
    }

    @Override
    public void onFrame(String from, FrameType kind, byte[] content) {
        if (kind == FrameType.JGROUPS) {
            transport.received(from, content);
            return;
        }
        Frame frame;
        try {
            frame = Frame.decode(content, 0, content.length);
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "a message of {0} was dropped: {1}", from, e.getMessage());
            return;
        }
        boolean asks = frame instanceof Frame.Forward || frame instanceof Frame.Ask || frame instanceof Frame.Datagram;
        if (asks ? !gate.maySendRequests(from) : !gate.mayReplicate(from)) {
            gate.recordRejection(from, "it is no manager that the state knows");
        } else if (frame instanceof Frame.Consensus consensus) {
            mailbox.offer(new RaftEvent.MessageReceived(from, consensus.message()));
        } else if (frame instanceof Frame.Datagram datagram) {
            BiConsumer<String, byte[]> listener = datagrams;
            if (listener != null) {
                crew.guarded(() -> listener.accept(from, datagram.bytes()));
            }
        } else if (frame instanceof Frame.Forward forward) {
            propose(from, forward);
        } else {
            requests.received(from, frame);
        }
    }

    private void propose(String from, Frame.Forward forward) {
        Replica target = replica;
        if (target == null) {
            return;
        }
        byte[] command;
        try {
            command = target.onProposal(from, forward.command());
        } catch (RuntimeException e) {
            gate.recordRejection(from, "no replica could apply its command: " + e.getMessage());
            return;
        }
        requests.received(from, new Frame.Forward(forward.term(), forward.origin(), forward.request(), command));
    }

    @Override
    public void onConnectivityChange() {
        if (connections.bootstrapId() == 0) {
            connections.connected().stream()
                    .map(connections::handshakeOf)
                    .filter(greeting -> greeting != null && greeting.bootstrapId() != 0)
                    .findFirst()
                    .ifPresent(greeting -> {
                        connections.setBootstrapId(greeting.bootstrapId());
                        crew.snapshots().execute(() -> runOrHalt(this::adopt));
                    });
        }
        untold = true;
        tellConnected();
        crew.tellListeners();
    }

    /** Tells the core who is connected. It has to hear of it, so a full mailbox is tried again by the next tick. */
    private void tellConnected() {
        if (untold) {
            untold = false;
            untold |= !mailbox.offer(new RaftEvent.ConnectivityChanged(connections.connected()));
        }
    }

    /** Stores the founding of the first members that this one met, if it came without data. */
    private void adopt() {
        WriteAheadLog disk = wal;
        if (disk != null) {
            try {
                if (disk.founding() == 0) {
                    disk.belongsTo(connections.bootstrapId());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Halts this member after an error that leaves the state of disk or replica in doubt: nothing is done any more. */
    private void halt(Throwable cause) {
        synchronized (halting) {
            if (halted != null) {
                return;
            }
            halted = cause;
        }
        LOG.log(System.Logger.Level.ERROR, self + " halts: " + cause.getMessage(), cause);
        stopThreads();
        requests.stop(cause);
        JChannel open = channel;
        if (open != null) {
            crew.thread("leave", open::close).start();
        }
        crew.thread("disconnect", connections::close).start();
        Replica target = replica;
        if (target != null) {
            crew.answer(() -> target.onHalt(cause));
        }
        crew.tellListeners();
    }

    private void stopThreads() {
        RaftLoop raftLoop = loop;
        if (raftLoop != null) {
            raftLoop.stop();
        }
        Applier feeding = applier;
        if (feeding != null) {
            feeding.stop();
        }
    }

    public CompletableFuture<byte[]> append(byte[] command, Duration timeout) {
        if (command.length > ReplicatedLog.MAX_COMMAND_BYTES) {
            return CompletableFuture.failedFuture(new LogException(
                    Outcome.NOT_APPLIED,
                    "a command of " + command.length + " bytes; at most " + ReplicatedLog.MAX_COMMAND_BYTES));
        }
        return timed(requests.append(command, timeout));
    }

    private <T> CompletableFuture<T> timed(CompletableFuture<T> request) {
        crew.arm();
        return request;
    }

    /** Sets the meter that is told how long the disk takes, before the start or after it. */
    public void measure(LogMetricsListener newMeter) {
        meter = newMeter;
        WriteAheadLog disk = wal;
        if (disk != null) {
            disk.measure(newMeter);
        }
    }

    /** Returns the size of the newest snapshot; 0 for none. */
    public long snapshotBytes() {
        WriteAheadLog disk = wal;
        SnapshotFiles.Stored newest = disk == null ? null : disk.snapshots().newest();
        return newest == null ? 0 : newest.size();
    }

    public CompletableFuture<Void> barrier(Duration timeout) {
        return timed(requests.ask(Question.Kind.READ, "", timeout));
    }

    public CompletableFuture<Void> addVoter(String id, Duration timeout) {
        return timed(requests.ask(Question.Kind.ADD_VOTER, id, timeout));
    }

    public CompletableFuture<Void> removeVoter(String id, Duration timeout) {
        return timed(requests.ask(Question.Kind.REMOVE_VOTER, id, timeout));
    }

    public CompletableFuture<Void> snapshot() {
        Applier feeding = applier;
        if (feeding == null || halted != null) {
            return CompletableFuture.failedFuture(new LogException(Outcome.NOT_APPLIED, "this member does not run"));
        }
        return feeding.submitSnapshot();
    }

    public LogStatus status() {
        RaftLoop raftLoop = loop;
        Applier feeding = applier;
        if (raftLoop == null || feeding == null) {
            return new LogStatus(self, LogStatus.Role.LEARNER, null, 0, 0, 0, new TreeSet<>(), connections.connected());
        }
        RaftLoop.Published now = raftLoop.published();
        boolean stopped = halted != null;
        return new LogStatus(
                self,
                stopped ? LogStatus.Role.HALTED : now.roleOf(self),
                stopped ? null : now.leader(),
                now.term(),
                now.commit(),
                feeding.applied(),
                now.configuration().voters(),
                connections.connected());
    }

    RaftLoop.@Nullable Published published() {
        RaftLoop raftLoop = loop;
        return raftLoop == null ? null : raftLoop.published();
    }

    public FabricRaft raft() {
        return raft;
    }

    Duration faceTimeout() {
        return FACE_TIMEOUT;
    }

    public void onStatusChange(Runnable listener) {
        crew.listen(listener);
    }

    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        datagrams = listener;
    }

    public void broadcast(byte[] datagram) {
        if (datagram.length > ReplicatedLog.MAX_DATAGRAM_BYTES) {
            throw new IllegalArgumentException(
                    "a datagram of " + datagram.length + " bytes; at most " + ReplicatedLog.MAX_DATAGRAM_BYTES);
        }
        Frame frame = new Frame.Datagram(datagram);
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
        handOver();
        boolean first;
        synchronized (halting) {
            first = halted == null;
            if (first) {
                halted = new LogException(Outcome.UNKNOWN, self + " was closed");
            }
        }
        stopThreads();
        requests.stop(new LogException(Outcome.UNKNOWN, self + " was closed"));
        release();
        if (first) {
            crew.tellListeners();
        }
        crew.close();
    }

    /** Asks another voter to take over, and waits for it for a moment. */
    private void handOver() {
        RaftLoop raftLoop = loop;
        if (raftLoop == null || halted != null) {
            return;
        }
        long end = System.nanoTime()
                + TimeUnit.MILLISECONDS.toNanos(2 * raftLoop.published().electionMillis());
        boolean asked = false;
        while (raftLoop.published().role() == RaftCore.Role.LEADER
                && raftLoop.published().configuration().voters().size() > 1
                && System.nanoTime() < end) {
            if (!asked) {
                asked = mailbox.offer(new RaftEvent.TransferLeadership(null));
            }
            LockSupport.parkNanos(2_000_000);
        }
    }

    private void release() {
        stopThreads();
        JChannel open = channel;
        if (open != null) {
            open.close();
        }
        connections.close();
        if (raftThread != null) {
            Crew.join(raftThread);
        }
        if (applyThread != null) {
            Crew.join(applyThread);
        }
        WriteAheadLog disk = wal;
        wal = null;
        if (disk != null) {
            try {
                disk.close();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.WARNING, self + ": the log could not be closed", e);
            }
        }
    }
}
