package io.wgfabric.jgroups;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.RaftMemberStatus.Role;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.log.ReplicatedStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.fork.ForkChannel;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.util.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/** A started member: its storage, its threads, and the Raft protocols on a fork of the main channel. Thread-safe. */
final class RaftMember {
    private static final System.Logger LOG = System.getLogger(RaftMember.class.getName());
    static final String FORK_ID = "wgf";
    private static final int CALLBACK_THREADS = 4;
    /** How long a majority must be missing from the view before proposals fail without waiting. */
    private static final Duration QUORUM_GRACE = Duration.ofSeconds(2);

    /** The application's listeners. They must not block. */
    interface Listeners {
        RaftLogMetricsListener metrics();

        void statusChanged();

        void broadcastReceived(String sender, byte[] datagram);
    }

    private record Leadership(Role role, @Nullable String leader, long term) {}

    private final Membership membership;
    private final MainChannel main;
    private final ReplicatedStateMachine replica;
    private final Listeners listeners;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, threads("timer"));
    private final ExecutorService callbacks = Executors.newFixedThreadPool(CALLBACK_THREADS, threads("callback"));
    private final ExecutorService snapshotWriter = Executors.newSingleThreadExecutor(threads("snapshot"));
    private final DurableLog storage;
    private final ProposalTracker proposals;
    private final StateMachineAdapter machine;
    private final HardenedElection election;
    private final HardenedRaft raft;
    private final HardenedRedirect redirect;
    private final MemberFilter filter;
    private final ForkChannel fork;
    private final AtomicBoolean stopped = new AtomicBoolean();

    private volatile Leadership leadership;
    private volatile @Nullable Throwable failure;
    private volatile boolean running;
    private volatile long majoritySeenNanos;
    private @Nullable Address raftAddress;
    private boolean released;

    RaftMember(
            Path directory,
            Membership membership,
            long snapshotEvery,
            MainChannel main,
            ReplicatedStateMachine replica,
            Listeners listeners)
            throws Exception {
        this.membership = membership;
        this.main = main;
        this.replica = replica;
        this.listeners = listeners;
        if (main.channel().getProtocolStack().<FORK>findProtocol(FORK.class).get(FORK_ID) != null) {
            throw new IOException("another log is running on this JChannel; give each log its own channel");
        }
        timer.setRemoveOnCancelPolicy(true);
        storage = DurableLog.open(directory, membership.owner(), listeners::metrics, this::halt);
        leadership = new Leadership(Role.FOLLOWER, null, storage.currentTerm());
        proposals = new ProposalTracker(timer, callbacks, listeners::metrics, this::noLeaderReason);
        machine = new StateMachineAdapter(replica, proposals, this::halt);
        election = new HardenedElection(storage);
        raft = new HardenedRaft(membership, storage, election, machine, snapshotWriter, this::publishStatus);
        raft.maxLogSize(snapshotEvery);
        redirect = new HardenedRedirect(membership, machine);
        filter = new MemberFilter(membership, election);
        try {
            fork = new ForkChannel(main.channel(), FORK_ID, FORK_ID, filter, election, raft, redirect);
        } catch (Exception e) {
            storage.release();
            throw e;
        }
    }

    private static ThreadFactory threads(String name) {
        return new DefaultThreadFactory("fabric-jgroups-" + name, true, true);
    }

    /** Replays the local log and joins the cluster. If this fails, the caller must call {@link #close}. */
    void start() throws Exception {
        synchronized (election) {
            raft.replay();
        }
        Throwable cause = failure;
        if (cause != null) {
            throw new IOException("cannot replay the Raft log: " + cause.getMessage(), cause);
        }
        fork.setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                int offset = message.getOffset();
                listeners.broadcastReceived(
                        Objects.requireNonNull(membership.idOf(message.getSrc())),
                        message.getLength() == 0
                                ? new byte[0]
                                : Arrays.copyOfRange(message.getArray(), offset, offset + message.getLength()));
            }
        });
        main.connect();
        majoritySeenNanos = System.nanoTime();
        running = true;
        followMainChannel();
        long tick = HardenedRaft.TICK.toNanos();
        var unused = timer.scheduleWithFixedDelay(this::followMainChannel, tick, tick, TimeUnit.NANOSECONDS);
    }

    /** Starts the Raft protocols once the main channel is connected, and halts when it no longer is. */
    private synchronized void followMainChannel() {
        if (stopped.get()) {
            return;
        }
        JChannel channel = main.channel();
        Address address = channel.getAddress();
        try {
            if (raftAddress != null && !(channel.isConnected() && raftAddress.equals(address))) {
                throw new IOException("the JGroups channel was disconnected; close the log before its channel");
            }
            if (raftAddress == null && channel.isConnected()) {
                fork.connect(membership.cluster());
                // Otherwise the fork copies a disconnected state, and closing it leaves its protocols running.
                channel.removeChannelListener(fork);
                raftAddress = fork.getAddress();
                filter.open(
                        channel.getProtocolStack().<GMS>findProtocol(GMS.class).view());
            }
        } catch (Exception e) {
            halt(e);
        }
    }

    private void publishStatus() {
        if (stopped.get()) {
            return;
        }
        Address address = raft.leader();
        String leader = address != null && filter.members().contains(address) ? membership.idOf(address) : null;
        Role role = raft.isLeader() ? Role.LEADER : election.isVotingThreadRunning() ? Role.CANDIDATE : Role.FOLLOWER;
        var previous = leadership;
        var current = new Leadership(role, leader, raft.currentTerm());
        proposals.update(
                storage.termAt(raft.commitIndex()),
                leader == null ? null : new ProposalTracker.Leader(current.term(), redirect::send),
                noQuorumReason());
        leadership = current;
        if (!current.equals(previous)) {
            listeners.statusChanged();
        }
    }

    private String noLeaderReason() {
        return main.channel().isConnected()
                ? "no Raft leader was elected in time; check that a majority of members is running"
                : "the JGroups channel is not connected; call JChannel.connect()";
    }

    private @Nullable String noQuorumReason() {
        Set<String> connected = connected();
        if (connected.size() >= membership.majority()) {
            majoritySeenNanos = System.nanoTime();
        }
        if (System.nanoTime() - majoritySeenNanos < QUORUM_GRACE.toNanos()) {
            return null;
        }
        return "no Raft quorum: only " + connected + " of the members " + membership.members()
                + " can be reached; start or reconnect at least " + membership.majority()
                + " of them, and check that all have the same configuration and secret";
    }

    private Set<String> connected() {
        Set<String> connected = new TreeSet<>(Set.of(membership.self()));
        if (!stopped.get()) {
            filter.members().forEach(address -> connected.add(membership.idOf(address)));
        }
        return Collections.unmodifiableSet(connected);
    }

    RaftMemberStatus status() {
        Leadership current = stopped.get() ? new Leadership(Role.HALTED, null, leadership.term()) : leadership;
        // jgroups-raft applies an entry as it commits it.
        long index = Math.max(machine.appliedIndex(), storage.snapshotIndex());
        return new RaftMemberStatus(
                membership.self(),
                current.role(),
                current.leader(),
                current.term(),
                index,
                index,
                membership.members(),
                connected());
    }

    CompletableFuture<byte[]> propose(Proposal.Kind kind, byte[] command, Duration timeout) {
        return proposals.propose(kind, command, timeout);
    }

    void broadcast(byte[] datagram) {
        try {
            fork.send(new BytesMessage(null, datagram)
                    .setFlag(Message.Flag.OOB)
                    .setFlag(Message.TransientFlag.DONT_LOOPBACK));
        } catch (Exception e) {
            LOG.log(System.Logger.Level.DEBUG, "Dropped a broadcast: {0}", e.getMessage());
        }
    }

    CompletableFuture<Void> snapshot() {
        return CompletableFuture.completedFuture(raft)
                .thenComposeAsync(HardenedRaft::snapshotAsync, snapshotWriter)
                .exceptionallyCompose(e -> CompletableFuture.failedFuture(new ReplicatedLogException(
                        Outcome.NOT_APPLIED,
                        String.valueOf(
                                Objects.requireNonNullElse(e.getCause(), e).getMessage()),
                        e)));
    }

    JChannel channel() {
        return main.channel();
    }

    long snapshotBytes() {
        return storage.snapshotBytes();
    }

    long rejectedMessageCount() {
        return filter.rejectedCount();
    }

    /** Stops at once, on any thread. The channel is closed afterward, so that the other members notice. */
    private void halt(Throwable cause) {
        if (!stop("this Raft member has halted: " + cause.getMessage())) {
            return;
        }
        failure = cause;
        if (running) {
            LOG.log(System.Logger.Level.ERROR, "Raft member " + membership.self() + " has halted", cause);
            threads("halt")
                    .newThread(() -> {
                        try {
                            replica.onHalt(cause);
                        } finally {
                            listeners.statusChanged();
                            close();
                        }
                    })
                    .start();
        }
    }

    private boolean stop(String reason) {
        boolean first = stopped.compareAndSet(false, true);
        if (first) {
            filter.close();
            machine.stop();
            proposals.stop(reason);
        }
        return first;
    }

    synchronized void close() {
        if (released) {
            return;
        }
        released = true;
        stop("the log is closed");
        fork.close();
        main.close();
        synchronized (election) {
            storage.release();
        }
        timer.shutdownNow();
        snapshotWriter.shutdown();
        callbacks.shutdown();
    }
}
