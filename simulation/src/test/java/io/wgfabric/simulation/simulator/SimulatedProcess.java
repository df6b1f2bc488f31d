package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftMessage;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.node.FrameSender;
import io.wgfabric.raft.node.LogApplier;
import io.wgfabric.raft.node.RaftEventQueue;
import io.wgfabric.raft.node.RaftFrame;
import io.wgfabric.raft.node.RaftIoExecutor;
import io.wgfabric.raft.node.RaftProposalTracker;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One run of a simulated Raft member's process, from start to crash. It wires up the production classes on the
 * simulator's single thread. {@link #step} must be kept consistent with {@code RaftLoop}.
 */
final class SimulatedProcess implements RaftIoExecutor.Callbacks, FrameSender {
    private static final int MAILBOX_CAPACITY = 256;

    private final SimulatedRaftMember member;
    private final SimulatedCluster cluster;
    private final WriteAheadLog wal;
    final RaftCore core;
    private final RaftIoExecutor runner;
    private final RaftEventQueue mailbox = new RaftEventQueue(MAILBOX_CAPACITY);
    final RaftProposalTracker requests;
    final LogApplier applier;
    final SimulatedReplica replica;
    final SimulatedManagerClock clock;
    private final ArrayDeque<Runnable> snapshotWrites = new ArrayDeque<>();

    private long checkedCommit;
    private long checkedTerm;
    private @Nullable VoterConfiguration checkedConfiguration;
    private boolean wasLeader;
    /** Whether the member became leader in this step. Reset when the Raft safety checker is notified. */
    private boolean justElected;

    private RaftProposalTracker.@Nullable Leadership leadership;
    private int sentCount;

    SimulatedProcess(SimulatedRaftMember member, SimulatedCluster cluster, long seed) throws IOException {
        this.member = member;
        this.cluster = cluster;
        SplittableRandom random = new SplittableRandom(seed);
        wal = WriteAheadLog.open(member.disk(), "world/" + member.id(), cluster.profile.segmentBytes());
        if (member.shouldBootstrap() && wal.isNew()) {
            wal.append(List.of(RaftEntry.configuration(1, 1, cluster.initialVoters)), 1);
            wal.saveHardState(new RaftStepOutput.HardState(1, null));
        }
        PersistentRaftState restored = wal.persistentState();
        member.verifyRestored(restored);
        core = new RaftCore(member.id(), cluster.profile.settings(), random::nextLong, restored);
        replica = cluster.newReplica(member.id());
        clock = new SimulatedManagerClock(cluster, member, this);
        requests = new RaftProposalTracker(
                member.id(),
                random.nextLong() | 1,
                cluster.profile.maxPending(),
                this,
                mailbox,
                Runnable::run,
                member::nanos,
                () -> "no member is responding");
        applier = new LogApplier(
                replica,
                requests,
                wal.snapshots(),
                cluster.profile.snapshots().staggeredFor(member.id()),
                mailbox,
                snapshotWrites::add,
                core::isSendingSnapshot,
                member::nanos,
                SimulatedProcess::fail);
        runner = new RaftIoExecutor(wal, cluster.profile.chunkBytes(), this);
        applier.restore();
        replay();
    }

    private void replay() throws IOException {
        RaftStepOutput effects = core.step(member.now(), List.of());
        checkStep(effects);
        applier.apply(List.copyOf(effects.committed()));
        effects.committed().clear();
        long written = executeEffects(effects);
        if (written > 0) {
            mailbox.offer(new RaftEvent.LogPersisted(written));
        }
    }

    private static void fail(Throwable cause) {
        if (cause instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        throw new HaltedException(cause);
    }

    static final class HaltedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        HaltedException(Throwable cause) {
            super(cause);
        }
    }

    void offer(RaftEvent event) {
        mailbox.offer(event);
    }

    void receive(SimulatedNetwork.InFlightMessage message) {
        RaftFrame frame = message.frame();
        if (frame instanceof RaftFrame.ConsensusMessage consensus) {
            mailbox.offer(new RaftEvent.MessageReceived(message.from(), consensus.message()));
        } else if (frame instanceof RaftFrame.Datagram datagram) {
            clock.receive(message.from(), datagram);
        } else {
            requests.handleFrame(message.from(), frame);
        }
    }

    void tick() {
        requests.tick();
        if (cluster.profile.fullStack()) {
            clock.tick();
        }
    }

    /** Processes all pending events, as the Raft thread would. */
    void step() throws IOException {
        List<RaftEvent> batch = new ArrayList<>();
        mailbox.drainTo(batch);
        RaftStepOutput effects = core.step(member.now(), batch);
        checkStep(effects);
        long written = executeEffects(effects);
        while (written > 0) {
            effects = core.step(member.now(), List.of(new RaftEvent.LogPersisted(written)));
            checkStep(effects);
            written = executeEffects(effects);
        }
        for (RaftEvent event : batch) {
            if (event instanceof RaftEvent.SnapshotTaken) {
                wal.compactTo(core.baseIndex());
            }
        }
    }

    void takeSnapshot() {
        CompletableFuture<Void> unused = applier.submitSnapshot();
    }

    void apply() {
        applier.runPendingTasks();
    }

    void writeSnapshot() {
        Runnable write = snapshotWrites.poll();
        if (write != null) {
            write.run();
        }
    }

    @SuppressWarnings("ReferenceEquality") // an identical object was already checked
    private long executeEffects(RaftStepOutput effects) throws IOException {
        member.setInFlightEffects(effects);
        sentCount = 0;
        long written = runner.execute(effects, core.commitIndex());
        reportElection();
        recordDurable(effects);
        if (core.lastIndex() != member.durable().lastIndex()) {
            throw new InvariantViolationException(member.id() + " has last index " + core.lastIndex()
                    + " in memory but " + member.durable().lastIndex() + " on disk");
        }
        VoterConfiguration configuration = member.durable().configuration();
        if (configuration != checkedConfiguration && !configuration.equals(core.configuration())) {
            throw new InvariantViolationException(member.id() + " uses configuration " + core.configuration()
                    + ", but its log contains " + configuration);
        }
        checkedConfiguration = configuration;
        member.setInFlightEffects(null);
        return written;
    }

    /**
     * Reports an election win to the Raft safety checker. This waits for the disk writes, because a sole voter wins
     * before its vote is durable.
     */
    private void reportElection() {
        if (justElected) {
            justElected = false;
            cluster.raftChecker.checkLeader(member.id(), core);
        }
    }

    /** Marks the pending Raft log writes as durable. The member is about to acknowledge them to others. */
    private void recordDurable(RaftStepOutput effects) {
        if (sentCount < Integer.MAX_VALUE) {
            sentCount = Integer.MAX_VALUE;
            member.durable().install(effects.install());
            member.durable().recordHardState(effects.hardState());
            member.durable().append(effects.entries());
        }
    }

    /** Checks Raft's invariants after one step of this member. Runs before other members see the effects. */
    private void checkStep(RaftStepOutput effects) {
        RaftSafetyChecker checker = cluster.raftChecker;
        boolean isLeader = core.role() == RaftCore.Role.LEADER;
        if (core.term() < checkedTerm || core.commitIndex() < checkedCommit) {
            throw new InvariantViolationException("term or commit index of " + member.id() + " decreased");
        }
        justElected = isLeader && (!wasLeader || core.term() != checkedTerm);
        if (!isLeader
                && (!wasLeader || core.term() != checkedTerm)
                && !effects.earlyMessages().isEmpty()) {
            // A member elected during its own removal must lead until the removal is committed (section 4.2.2).
            throw new InvariantViolationException(
                    member.id() + " was elected in term " + core.term() + " and stepped down in the same step");
        }
        for (RaftEntry entry : effects.entries()) {
            checker.checkLogMatching(entry, core.termAt(entry.index() - 1));
            // A single step can accept a membership change from one term's leader and win the next election.
            if (isLeader && entry.kind() == RaftEntry.Kind.CONFIGURATION && entry.term() == core.term()) {
                checker.checkMembershipChange(
                        member.id(), entry, member.durable().configurationIndex(), isEstablished());
            }
        }
        if (core.commitIndex() > checkedCommit) {
            checkCommit(effects, isLeader || wasLeader);
        }
        checkedTerm = core.term();
        wasLeader = isLeader;
    }

    private void checkCommit(RaftStepOutput effects, boolean asLeader) {
        RaftSafetyChecker checker = cluster.raftChecker;
        if (asLeader && core.commitIndex() > checker.commitIndex()) {
            if (core.termAt(core.commitIndex()) != core.term()) {
                throw new InvariantViolationException(
                        member.id() + " directly committed entry " + core.commitIndex() + " from an earlier term");
            }
            VoterConfiguration configuration = member.durable().configuration();
            for (RaftEntry entry : effects.entries()) {
                if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
                    configuration = VoterConfiguration.decode(entry.data());
                }
            }
            Set<String> holders = cluster.holders(core.commitIndex(), core.termAt(core.commitIndex()));
            for (long index = checker.commitIndex() + 1; index <= core.commitIndex(); index++) {
                checker.checkCommit(member.id(), core.entryAt(index), core.term(), configuration, holders);
            }
        }
        checker.checkCommitIndex(member.id(), core, checkedCommit + 1);
        checkedCommit = core.commitIndex();
    }

    /** Returns whether this member is the leader and has committed an entry in its term. */
    boolean isEstablished() {
        return core.role() == RaftCore.Role.LEADER && core.termAt(core.commitIndex()) == core.term();
    }

    @Override
    public void send(String to, RaftMessage message) {
        reportElection();
        RaftStepOutput effects = member.inFlightEffects();
        if (effects != null && sentCount++ == effects.earlyMessages().size()) {
            recordDurable(effects);
        }
        if (message instanceof RaftMessage.VoteRequest request && !request.pre()) {
            cluster.raftChecker.checkVote(member.voterId(), request.term(), member.id());
        } else if (message instanceof RaftMessage.VoteResponse response && response.granted() && !response.pre()) {
            cluster.raftChecker.checkVote(member.voterId(), response.term(), to);
        } else if (message instanceof RaftMessage.TimeoutNow) {
            cluster.raftChecker.recordTransfer();
        }
        send(to, new RaftFrame.ConsensusMessage(message));
    }

    @Override
    public boolean send(String to, RaftFrame frame) {
        member.crashTrigger.countDown();
        cluster.network.send(member.id(), to, RaftFrame.encode(frame));
        return true;
    }

    @Override
    public void install(SnapshotMeta meta, byte[] state) {
        applier.submitInstall(meta, state);
    }

    @Override
    public void onStateChanged() {
        RaftProposalTracker.Leadership current = new RaftProposalTracker.Leadership(core.term(), core.leader());
        if (!current.equals(leadership)) {
            leadership = current;
            requests.onLeadershipChanged(current);
        }
    }

    @Override
    public void onCommitted(List<RaftEntry> entries) {
        applier.submit(entries);
    }

    @Override
    public void onProposalRejected(RaftStepOutput.RejectedProposal refused) {
        requests.onRejected(refused);
    }

    @Override
    public void onQueryResult(RaftStepOutput.QueryResult response) {
        requests.onQueryResult(response);
    }

    void setConnected(Set<String> members) {
        mailbox.offer(new RaftEvent.ConnectivityChanged(new TreeSet<>(members)));
    }

    @Override
    public String toString() {
        return member.id() + " " + core.role() + " term " + core.term() + " leader " + Objects.toString(core.leader())
                + " log " + core.baseIndex() + ".." + core.lastIndex() + " commit " + core.commitIndex() + " applied "
                + applier.appliedIndex() + " voters " + core.configuration();
    }
}
