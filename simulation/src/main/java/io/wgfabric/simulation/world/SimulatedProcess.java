package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.raft.PersistentState;
import io.wgfabric.jgroups.raft.RaftCore;
import io.wgfabric.jgroups.raft.RaftEffects;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.RaftEvent;
import io.wgfabric.jgroups.raft.RaftMessage;
import io.wgfabric.jgroups.raft.SnapshotMeta;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import io.wgfabric.jgroups.stack.EffectRunner;
import io.wgfabric.jgroups.stack.FrameSender;
import io.wgfabric.jgroups.stack.LogApplier;
import io.wgfabric.jgroups.stack.PendingProposals;
import io.wgfabric.jgroups.stack.RaftFrame;
import io.wgfabric.jgroups.stack.RaftMailbox;
import io.wgfabric.jgroups.wal.WriteAheadLog;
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
 * One run of a member's process, from a start to its end: the classes of a real member put together as {@code Member}
 * does, but with one thread that the world lends. {@link #step} must agree with {@code RaftLoop}.
 */
final class SimulatedProcess implements EffectRunner.Callbacks, FrameSender {
    private static final int MAILBOX = 256;

    private final SimulatedMember member;
    private final World world;
    private final WriteAheadLog wal;
    private final RaftCore core;
    private final EffectRunner runner;
    private final RaftMailbox mailbox = new RaftMailbox(MAILBOX);
    private final PendingProposals requests;
    private final LogApplier applier;
    private final WorldReplica replica;
    private final WorldClock clock;
    private final ArrayDeque<Runnable> writes = new ArrayDeque<>();

    private long checkedCommit;
    private long checkedTerm;
    private @Nullable VoterConfiguration checkedConfiguration;
    private boolean led;
    /** Whether it leads since this step, and has told nobody yet. */
    private boolean elected;

    private PendingProposals.@Nullable Leadership leadership;
    private int sent;

    SimulatedProcess(SimulatedMember member, World world, long seed) throws IOException {
        this.member = member;
        this.world = world;
        SplittableRandom random = new SplittableRandom(seed);
        wal = WriteAheadLog.open(
                member.disk(), "world/" + member.id(), world.profile().segmentBytes());
        if (member.isFounder() && wal.isNew()) {
            wal.append(List.of(RaftEntry.configuration(1, 1, world.founders())), 1);
            wal.saveHardState(new RaftEffects.HardState(1, null));
        }
        PersistentState restored = wal.persistentState();
        member.found(restored);
        core = new RaftCore(member.id(), world.profile().settings(), random::nextLong, restored);
        replica = world.newReplica(member.id());
        clock = new WorldClock(world, member, this);
        requests = new PendingProposals(
                member.id(),
                random.nextLong() | 1,
                world.profile().pending(),
                this,
                mailbox,
                Runnable::run,
                member::nanos,
                () -> "nobody answers");
        applier = new LogApplier(
                replica,
                requests,
                wal.snapshots(),
                world.profile().snapshots().staggeredFor(member.id()),
                mailbox,
                writes::add,
                core::isSendingSnapshot,
                member::nanos,
                SimulatedProcess::fail);
        runner = new EffectRunner(wal, world.profile().chunkBytes(), this);
        applier.restore();
        replay();
    }

    private void replay() throws IOException {
        RaftEffects effects = core.step(member.now(), List.of());
        observe(effects);
        applier.apply(List.copyOf(effects.committed()));
        effects.committed().clear();
        long written = carryOut(effects);
        if (written > 0) {
            mailbox.offer(new RaftEvent.LogPersisted(written));
        }
    }

    private static void fail(Throwable cause) {
        if (cause instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        throw new Halted(cause);
    }

    /** Thrown when a thread of the process has failed, and with it the process. */
    static final class Halted extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Halted(Throwable cause) {
            super(cause);
        }
    }

    RaftCore core() {
        return core;
    }

    PendingProposals requests() {
        return requests;
    }

    LogApplier applier() {
        return applier;
    }

    WorldReplica replica() {
        return replica;
    }

    WorldClock clock() {
        return clock;
    }

    void offer(RaftEvent event) {
        mailbox.offer(event);
    }

    void receive(SimulatedNetwork.Flying flying) {
        RaftFrame frame = flying.frame();
        if (frame instanceof RaftFrame.ConsensusMessage consensus) {
            mailbox.offer(new RaftEvent.MessageReceived(flying.from(), consensus.message()));
        } else if (frame instanceof RaftFrame.Datagram datagram) {
            clock.told(flying.from(), datagram);
        } else {
            requests.handleFrame(flying.from(), frame);
        }
    }

    /** Does the work that is due from time to time, whatever comes in. */
    void tick() {
        requests.tick();
        if (world.profile().whole()) {
            clock.tick();
        }
    }

    /** Does what the raft thread does with all waiting events. */
    void step() throws IOException {
        List<RaftEvent> batch = new ArrayList<>();
        mailbox.drainTo(batch);
        RaftEffects effects = core.step(member.now(), batch);
        observe(effects);
        long written = carryOut(effects);
        while (written > 0) {
            effects = core.step(member.now(), List.of(new RaftEvent.LogPersisted(written)));
            observe(effects);
            written = carryOut(effects);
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

    /** Does what the applying thread does with all waiting entries. */
    void apply() {
        applier.runPendingTasks();
    }

    /** Does one write for the thread that writes snapshots. */
    void write() {
        Runnable write = writes.poll();
        if (write != null) {
            write.run();
        }
    }

    @SuppressWarnings("ReferenceEquality") // the same object needs no second look
    private long carryOut(RaftEffects effects) throws IOException {
        member.begin(effects);
        sent = 0;
        long written = runner.execute(effects, core.commitIndex());
        leads();
        promise(effects);
        if (core.lastIndex() != member.holding().last()) {
            throw new Violation(member.id() + " has entries to " + core.lastIndex() + " in memory, but to "
                    + member.holding().last() + " on disk");
        }
        VoterConfiguration inForce = member.holding().configuration();
        if (inForce != checkedConfiguration && !inForce.equals(core.configuration())) {
            throw new Violation(member.id() + " counts " + core.configuration() + ", but its log says " + inForce);
        }
        checkedConfiguration = inForce;
        member.begin(null);
        return written;
    }

    /**
     * Reports a won election, later than its step. The only voter wins before its vote is on disk: if it ends in
     * between, nobody was elected.
     */
    private void leads() {
        if (elected) {
            elected = false;
            world.raft().leads(member.id(), core);
        }
    }

    /** Notes all writes of the step as held, since from here on others are told that they are on disk. */
    private void promise(RaftEffects effects) {
        if (sent < Integer.MAX_VALUE) {
            sent = Integer.MAX_VALUE;
            member.holding().install(effects.install());
            member.holding().vote(effects.hardState());
            member.holding().append(effects.entries());
        }
    }

    /** Checks a step before anybody hears of it. */
    private void observe(RaftEffects effects) {
        RaftChecker checker = world.raft();
        boolean leads = core.role() == RaftCore.Role.LEADER;
        if (core.term() < checkedTerm || core.commitIndex() < checkedCommit) {
            throw new Violation(member.id() + ": term or commit index went back");
        }
        elected = leads && (!led || core.term() != checkedTerm);
        if (!leads
                && (!led || core.term() != checkedTerm)
                && !effects.earlyMessages().isEmpty()) {
            // A member that was elected while it is being removed leads until the removal is committed (section 4.2.2).
            throw new Violation(member.id() + " was elected in term " + core.term() + " and gave up in the same step");
        }
        for (RaftEntry entry : effects.entries()) {
            checker.logged(entry, core.termAt(entry.index() - 1));
            // One step may take a change from the leader of a term and win the election of the next.
            if (leads && entry.kind() == RaftEntry.Kind.CONFIGURATION && entry.term() == core.term()) {
                checker.changes(member.id(), entry, member.holding().configurationIndex(), isEstablished());
            }
        }
        if (core.commitIndex() > checkedCommit) {
            observeCommit(effects, leads || led);
        }
        checkedTerm = core.term();
        led = leads;
    }

    private void observeCommit(RaftEffects effects, boolean asLeader) {
        RaftChecker checker = world.raft();
        if (asLeader && core.commitIndex() > checker.highest()) {
            if (core.termAt(core.commitIndex()) != core.term()) {
                throw new Violation(member.id() + " committed entry " + core.commitIndex() + " of an earlier term");
            }
            VoterConfiguration inForce = member.holding().configuration();
            for (RaftEntry entry : effects.entries()) {
                if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
                    inForce = VoterConfiguration.decode(entry.data());
                }
            }
            Set<String> holders = world.holders(core.commitIndex(), core.termAt(core.commitIndex()));
            for (long index = checker.highest() + 1; index <= core.commitIndex(); index++) {
                checker.commits(member.id(), core.entryAt(index), core.term(), inForce, holders);
            }
        }
        checker.knowsCommitted(member.id(), core, checkedCommit + 1);
        checkedCommit = core.commitIndex();
    }

    /** Returns whether it leads and has committed in its term, as it must without any client's help. */
    boolean isEstablished() {
        return core.role() == RaftCore.Role.LEADER && core.termAt(core.commitIndex()) == core.term();
    }

    @Override
    public void send(String to, RaftMessage message) {
        leads();
        RaftEffects effects = member.unfinished();
        if (effects != null && sent++ == effects.earlyMessages().size()) {
            promise(effects);
        }
        if (message instanceof RaftMessage.VoteRequest request && !request.pre()) {
            world.raft().voted(member.voter(), request.term(), member.id());
        } else if (message instanceof RaftMessage.VoteResponse response && response.granted() && !response.pre()) {
            world.raft().voted(member.voter(), response.term(), to);
        } else if (message instanceof RaftMessage.TimeoutNow) {
            world.raft().handsOver();
        }
        send(to, new RaftFrame.ConsensusMessage(message));
    }

    @Override
    public boolean send(String to, RaftFrame frame) {
        member.fuse().burn();
        world.network().send(member.id(), to, RaftFrame.encode(frame));
        return true;
    }

    @Override
    public void install(SnapshotMeta meta, byte[] state) {
        applier.submitInstall(meta, state);
    }

    @Override
    public void onStateChanged() {
        PendingProposals.Leadership now = new PendingProposals.Leadership(core.term(), core.leader());
        if (!now.equals(leadership)) {
            leadership = now;
            requests.onLeadershipChanged(now);
        }
    }

    @Override
    public void onCommitted(List<RaftEntry> entries) {
        applier.submit(entries);
    }

    @Override
    public void onProposalRejected(RaftEffects.RejectedProposal refused) {
        requests.onRejected(refused);
    }

    @Override
    public void onQueryResult(RaftEffects.QueryResult answer) {
        requests.onQueryResult(answer);
    }

    void connected(Set<String> members) {
        mailbox.offer(new RaftEvent.ConnectivityChanged(new TreeSet<>(members)));
    }

    @Override
    public String toString() {
        return member.id() + " " + core.role() + " term " + core.term() + " leader " + Objects.toString(core.leader())
                + " log " + core.baseIndex() + ".." + core.lastIndex() + " commit " + core.commitIndex() + " applied "
                + applier.appliedIndex() + " voters " + core.configuration();
    }
}
