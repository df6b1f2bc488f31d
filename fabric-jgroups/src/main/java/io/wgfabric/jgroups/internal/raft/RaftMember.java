package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.core.internal.log.UnusableLogException;
import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.raft.PendingRequests.Request;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.jgroups.internal.transport.ConnectionPolicy;
import io.wgfabric.jgroups.internal.transport.MemberTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.util.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/** A running Raft member: its storage, its threads and its JGroups channel. Thread-safe. */
public final class RaftMember {
    private static final System.Logger LOG = System.getLogger(RaftMember.class.getName());
    private static final String NO_RESPONSE = "a Raft quorum did not respond in time";
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(10);

    /** The application's listeners. They must neither block nor throw. */
    public interface Listeners {
        RaftLogMetricsListener metrics();

        void onStatusChange();

        void onBroadcast(String sender, byte[] datagram);
    }

    /** The part of the status whose changes are announced. */
    private record Standing(RaftRole role, @Nullable MemberId leader, long term, Generation established) {}

    private final MemberConfig config;
    private final ReplicatedStateMachine replica;
    private final Listeners listeners;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, threads("timer"));
    private final ExecutorService callbacks = Executors.newSingleThreadExecutor(threads("callback"));
    private final ExecutorService snapshotWriter = Executors.newSingleThreadExecutor(threads("snapshot"));
    private final PendingRequests requests = new PendingRequests(timer, callbacks, this::explainNoLeader);
    private final StallDetector stalls = new StallDetector();
    private final AtomicBoolean connectionsChanged = new AtomicBoolean();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final DurableLog storage;
    private final MemberId self;
    private final RaftTiming timing;
    private final ProposalTracker proposals;
    private final StateMachineAdapter machine;
    private final MemberTransport transport;
    private final HardenedElection election;
    private final HardenedRaft raft;
    private final SnapshotScheduler snapshots;
    private final StateFetcher fetcher;
    private final ReadIndexHandler reads;
    private final VoterChangeHandler voterChanges;
    private final JChannel channel;

    private volatile Standing standing;
    private volatile SortedSet<String> voterNames = Collections.emptySortedSet();
    private volatile Set<String> connectedNames;
    private volatile @Nullable Throwable failure;
    private volatile boolean running;
    private boolean released;

    // Confined to the Raft thread.
    private List<MemberId> connected = List.of();
    private long leaderSeenAt;

    /** Opens the member's data directory. Call {@link #start} next, and {@link #close} in any case. */
    public RaftMember(MemberConfig config, ReplicatedStateMachine replica, Listeners listeners) throws Exception {
        this.config = config;
        this.replica = replica;
        this.listeners = listeners;
        timer.setRemoveOnCancelPolicy(true);
        storage = DurableLog.open(config.directory(), config.cluster(), config.name(), listeners::metrics, this::halt);
        self = storage.member();
        standing = new Standing(RaftRole.LEARNER, null, storage.currentTerm(), Generation.NONE);
        connectedNames = Set.of(self.name());
        timing = new RaftTiming(config.electionTimeout());
        var redirect = new HardenedRedirect(this::validate);
        proposals = new ProposalTracker(redirect::send, timing, listeners::metrics);
        machine = new StateMachineAdapter(replica, proposals, this::halt);
        transport = new MemberTransport(config.transport(), self, new Connections(), this::onConnectionChange);
        raft = new HardenedRaft(storage, machine, timing, stalls, new RaftListener());
        snapshots = new SnapshotScheduler(
                storage, machine, timing, config.snapshotBytes(), snapshotWriter, this::wakeUp, listeners::metrics);
        fetcher = new StateFetcher(raft, storage, machine, timing, snapshots);
        election = new HardenedElection(self, timing, () -> fetcher.announceGeneration(null));
        reads = new ReadIndexHandler(raft, machine, timing);
        voterChanges = new VoterChangeHandler(self, raft, machine, timing, () -> connected, config::isAllowed);
        var handlers =
                new MessageDispatcher.Handlers(raft, redirect, fetcher, reads, voterChanges, listeners::onBroadcast);
        var dispatcher = new MessageDispatcher(self, transport, machine, config.memberAccess(), handlers);
        try {
            if (storage.isOldCopy()) {
                throw new UnusableLogException(StateFetcher.OLD_COPY + ", as another manager has proved earlier");
            }
            storage.prepareForWriting();
            channel = new JChannel(transport, dispatcher, election, raft, redirect) {
                @Override
                protected Address generateAddress(String name) {
                    return self.address();
                }
            };
        } catch (Exception e) {
            storage.release();
            throw e;
        }
    }

    private static ThreadFactory threads(String name) {
        return new DefaultThreadFactory("fabric-raft-" + name, true, true);
    }

    /** Replays the local log and starts to connect to the other members. */
    public void start() throws Exception {
        channel.name(self.name()).connect(config.cluster());
        synchronized (stopped) {
            Throwable cause = failure;
            if (cause != null) {
                throw new IOException("cannot replay the Raft log: " + cause.getMessage(), cause);
            }
            running = true;
        }
        long interval = timing.noLeaderTimeout() / StallDetector.CHECKS;
        var unused = timer.scheduleWithFixedDelay(this::checkProgress, interval, interval, TimeUnit.NANOSECONDS);
    }

    /** Returns the member's channel, so that tests can insert protocols that inject faults. */
    public JChannel channel() {
        return channel;
    }

    // Calls of the application

    public CompletableFuture<byte[]> append(byte[] command, Duration timeout) {
        Request request = requests.open(command.length, timeout, NO_RESPONSE);
        proposals.propose(request, command);
        return request.result();
    }

    public CompletableFuture<byte[]> barrier(Duration timeout) {
        return submit(requests.open(0, timeout, NO_RESPONSE), reads::read);
    }

    /** Makes a member a voter or removes it. Reads first, because the local list of voters may be outdated. */
    public CompletableFuture<byte[]> changeVoter(String member, boolean votes, Duration timeout) {
        long start = System.nanoTime();
        String reason = votes ? member + " has not caught up with the Raft leader in time" : NO_RESPONSE;
        return barrier(timeout).thenCompose(current -> {
            Request change = requests.open(0, timeout.minusNanos(System.nanoTime() - start), reason);
            return submit(change, request -> voterChanges.change(request, member, votes));
        });
    }

    public CompletableFuture<byte[]> snapshot() {
        return submit(requests.openLocal(SNAPSHOT_TIMEOUT, "the snapshot took too long"), snapshots::request);
    }

    private CompletableFuture<byte[]> submit(Request request, Consumer<Request> handler) {
        if (!request.isDone() && !raft.execute(() -> handler.accept(request))) {
            request.fail("this manager is overloaded; retry later");
        }
        return request.result();
    }

    public void broadcast(byte[] datagram) {
        raft.down(new ControlMessage.Datagram(datagram).toMessage(null));
    }

    public RaftMemberStatus status() {
        Standing current = standing;
        RaftRole role = stopped.get() ? RaftRole.HALTED : stalls.isStalled() ? RaftRole.STALLED : current.role();
        boolean inactive = role != current.role();
        MemberId leader = inactive ? null : current.leader();
        // jgroups-raft applies an entry as it commits it.
        long index = machine.appliedIndex();
        return new RaftMemberStatus(
                self.name(),
                role,
                leader == null ? null : leader.name(),
                Generation.numberOf(current.term()),
                Generation.positionOf(current.term()),
                index,
                index,
                voterNames,
                inactive ? Set.of(self.name()) : connectedNames);
    }

    public long snapshotBytes() {
        return storage.snapshots().bytes();
    }

    public long rejectedMessageCount() {
        return transport.rejectionCount();
    }

    private ReplicatedLogException explainNoLeader() {
        if (stalls.isStalled()) {
            return new ReplicatedLogException(
                    ReplicatedLogException.Outcome.NOT_APPLIED, "this manager has stalled; see its log");
        }
        Generation generation = machine.generation();
        int voters = generation.voters().size();
        if (voters == 0) {
            return ReplicatedLogException.noQuorum(
                    "this manager has not received the Raft log from another manager yet; retry shortly");
        }
        SortedSet<String> unreachable = new TreeSet<>(generation.voterNames());
        unreachable.removeAll(connectedNames);
        int needed = unreachable.size() - (voters - generation.majority());
        if (needed <= 0) {
            String remedy = unreachable.isEmpty()
                    ? "retry shortly"
                    : "try another manager, and check the network between this one and "
                            + String.join(", ", unreachable);
            return ReplicatedLogException.noQuorum("this manager knows of no leader, although it reaches "
                    + (voters - unreachable.size()) + " of " + voters + " managers; " + remedy);
        }
        return ReplicatedLogException.majorityUnreachable(
                "no quorum (" + unreachable.size() + " of " + voters + " managers unreachable: "
                        + String.join(", ", unreachable) + "); writes are rejected until "
                        + (needed == 1 ? "1 more is" : needed + " more are") + " reachable");
    }

    /** Runs on the timer's thread. A stalled member behaves like one that is cut off from the others. */
    private void checkProgress() {
        if (!stalls.check() || stopped.get()) {
            return;
        }
        if (stalls.isStalled()) {
            requests.update(false, true);
        } else {
            wakeUp();
        }
        callbacks.execute(listeners::onStatusChange);
        // On another thread, because the log file may be on the disk that hangs.
        threads("stall").newThread(describeProgress()).start();
    }

    private Runnable describeProgress() {
        if (!stalls.isStalled()) {
            return () -> LOG.log(System.Logger.Level.INFO, "Replication continues after a stall");
        }
        String message = "This manager has stalled, and does not serve until it continues: ";
        if (storage.isWriting()) {
            return () -> LOG.log(
                    System.Logger.Level.ERROR,
                    message + "a write to " + config.directory() + " has not completed; check the disk");
        }
        Throwable trace = raft.stackTrace();
        return () -> LOG.log(System.Logger.Level.ERROR, message + "replication makes no progress", trace);
    }

    // Calls of the transport's threads

    private final class Connections implements ConnectionPolicy {
        @Override
        public long generation() {
            return machine.generation().number();
        }

        @Override
        public @Nullable String findObjection(String member, long generation) {
            // A removed voter stays connected until the generation without it is known to work. A connection to this
            // member itself is closed without a warning.
            if (member.equals(self.name())
                    || voterNames.contains(member)
                    || machine.generation().hasVoterNamed(member)) {
                return null;
            }
            return switch (config.memberAccess().apply(member)) {
                case ALLOWED -> null;
                case UNKNOWN ->
                    generation > generation() || generation() == 0 ? null : "this manager has no record of it";
                case DENIED -> "it was removed or quarantined";
            };
        }

        @Override
        public boolean isStalled() {
            return stalls.isStalled();
        }
    }

    private void onConnectionChange() {
        connectionsChanged.set(true);
        wakeUp();
    }

    /** Makes the Raft thread take a step. If its queue is full, it is about to take one anyway. */
    private void wakeUp() {
        raft.execute(() -> {});
    }

    private Proposal validate(MemberId proposer, Proposal proposal) {
        if (proposal.kind() != Proposal.Kind.COMMAND) {
            return proposal.with(Proposal.Kind.NOOP, new byte[0]);
        }
        try {
            if (proposal.payload().length <= ReplicatedLog.MAX_COMMAND_BYTES) {
                return proposal.with(Proposal.Kind.COMMAND, replica.onProposal(proposer.name(), proposal.payload()));
            }
        } catch (RuntimeException e) {
            // The message of the exception could quote the command, which may contain secrets.
            transport.reject(
                    proposer, "it proposed an invalid command (" + e.getClass().getSimpleName() + ")");
        }
        return proposal.with(Proposal.Kind.REJECTED, new byte[0]);
    }

    // Calls of the Raft thread

    private final class RaftListener implements HardenedRaft.Listener {
        @Override
        public void afterStep() {
            if (connectionsChanged.getAndSet(false)) {
                updateConnections();
            }
            election.tick();
            fetcher.tick();
            snapshots.tick();
            // This comes first, so that a caller who sees no leader in the status cannot have a command sent to one.
            proposals.update(storage.termAt(raft.commitIndex()), raft.currentTerm(), raft.leader() != null);
            publishStatus();
            reads.tick();
            voterChanges.tick();
        }

        @Override
        public void onReplayed() {
            publishStatus();
        }

        @Override
        public void onLeaderContact(boolean hasEntries) {
            election.onLeaderContact(hasEntries);
        }

        @Override
        public void onFollowersQueried() {
            election.onFollowersQueried();
        }

        @Override
        public void onFollowerResponse(Address follower) {
            election.onFollowerResponse(follower);
            if (raft.isLeader()) {
                voterChanges.onFollowerResponse(follower);
            }
        }

        @Override
        public void onGenerationStarted() {
            election.setGeneration(machine.generation());
        }

        @Override
        public void onAppended(int bytes) {
            snapshots.onAppended(bytes);
        }

        @Override
        public void onFollowerLagging() {
            snapshots.postpone();
        }

        @Override
        public void onFailure(Throwable cause) {
            halt(cause);
        }
    }

    private void updateConnections() {
        List<MemberId> previous = connected;
        connected = transport.connectedMembers();
        SortedSet<String> names = new TreeSet<>(Set.of(self.name()));
        connected.forEach(member -> names.add(member.name()));
        connectedNames = Collections.unmodifiableSet(names);
        for (MemberId member : previous) {
            if (!connected.contains(member)) {
                fetcher.abandon(member.address());
                election.onDisconnected(member.address());
            }
        }
        connected.stream()
                .filter(member -> !previous.contains(member))
                .forEach(member -> fetcher.announceGeneration(member.address()));
        raft.setConnected(connected);
    }

    private void publishStatus() {
        Generation generation = machine.generation();
        MemberId leader = generation.voter(raft.leader()).orElse(null);
        if (leader != null) {
            leaderSeenAt = timing.now();
        }
        var current = new Standing(role(generation), leader, raft.currentTerm(), machine.establishedGeneration());
        boolean changed = !current.equals(standing);
        if (changed) {
            voterNames = current.established().voterNames();
        }
        requests.update(leader != null, leader == null && timing.pollDeadline(leaderSeenAt + timing.noLeaderTimeout()));
        if (changed) {
            Standing previous = standing;
            standing = current;
            callbacks.execute(listeners::onStatusChange);
            logChange(previous, current, generation);
        }
    }

    private void logChange(Standing previous, Standing current, Generation generation) {
        MemberId leader = current.leader();
        if (leader != null && (previous.leader() == null || previous.term() != current.term())) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "Raft leader of generation {0}, term {1}: {2}; voters: {3}",
                    Long.toString(generation.number()),
                    Long.toString(Generation.positionOf(current.term())),
                    leader.equals(self) ? "this manager" : leader.name(),
                    generation.voterNames());
        } else if (leader == null && previous.leader() != null) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "Lost Raft leader {0}",
                    previous.leader().name());
        }
    }

    private RaftRole role(Generation generation) {
        if (raft.isLeader()) {
            return RaftRole.LEADER;
        }
        if (election.isCandidate()) {
            return RaftRole.CANDIDATE;
        }
        return generation.voters().contains(self) ? RaftRole.FOLLOWER : RaftRole.LEARNER;
    }

    // Stopping

    /** Stops at once, on any thread. The connections are closed afterward, so that the other members notice. */
    private void halt(Throwable cause) {
        synchronized (stopped) {
            if (!stop("this Raft member has halted: " + cause.getMessage())) {
                return;
            }
            failure = cause;
            if (!running) {
                return; // start() reports it
            }
        }
        LOG.log(System.Logger.Level.DEBUG, "Raft member " + self.name() + " has halted", cause);
        Runnable report = () -> {
            try {
                replica.onHalt(cause);
            } finally {
                listeners.onStatusChange();
                close();
            }
        };
        threads("halt").newThread(report).start();
    }

    private boolean stop(String reason) {
        boolean first = stopped.compareAndSet(false, true);
        if (first) {
            machine.stop();
            requests.stop(reason);
        }
        return first;
    }

    /** Makes another voter the leader if this member leads. Waits briefly, because an election achieves the same. */
    public void handOverLeadership() {
        if (standing.role() == RaftRole.LEADER) {
            Request request = requests.openLocal(HANDOVER_TIMEOUT, NO_RESPONSE);
            // The future may never complete if a callback is closing the log, so the wait has its own limit.
            submit(request, voterChanges::handOver)
                    .exceptionally(timedOut -> new byte[0])
                    .completeOnTimeout(new byte[0], HANDOVER_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                    .join();
        }
    }

    /** Stops the member and unlocks its directory. Idempotent. */
    public synchronized void close() {
        if (released) {
            return;
        }
        released = true;
        stop("the log is closed");
        // An interrupt would cut short the waits that keep the old threads away from the directory and the port.
        boolean interrupted = Thread.interrupted();
        try {
            raft.stopThread();
        } catch (InterruptedException e) {
            interrupted = true;
        }
        channel.close();
        storage.release();
        timer.shutdownNow();
        snapshotWriter.shutdown();
        callbacks.shutdown();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
