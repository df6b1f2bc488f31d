package io.wgfabric.raft.node;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftMessage;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The Raft thread's main loop: passes queued events to the Raft core and executes the resulting effects. Each batch
 * needs one append and one sync. Any error stops the loop permanently.
 */
final class RaftLoop implements Runnable, RaftIoExecutor.Callbacks {
    private static final System.Logger LOG = System.getLogger(RaftLoop.class.getName());
    /** The size of a snapshot chunk. It is small enough for heartbeats to pass between chunks on a slow link. */
    private static final int CHUNK_BYTES = 1 << 18;

    /** An immutable copy of the Raft state for other threads to read. It is published before entries are applied. */
    record RaftCoreStatus(
            RaftCore.Role role,
            @Nullable String leader,
            long term,
            long commitIndex,
            VoterConfiguration configuration,
            long electionMillis) {

        RaftMemberStatus.Role roleOf(String self) {
            return switch (role) {
                case LEADER -> RaftMemberStatus.Role.LEADER;
                case PRE_CANDIDATE, CANDIDATE -> RaftMemberStatus.Role.CANDIDATE;
                case FOLLOWER ->
                    configuration.contains(self) ? RaftMemberStatus.Role.FOLLOWER : RaftMemberStatus.Role.LEARNER;
            };
        }

        boolean hasStatusChange(RaftCoreStatus other) {
            return role != other.role
                    || term != other.term
                    || !Objects.equals(leader, other.leader)
                    || !configuration.equals(other.configuration);
        }
    }

    private final String self;
    private final RaftCore core;
    private final WriteAheadLog wal;
    private final RaftIoExecutor runner;
    private final RaftEventQueue mailbox;
    private final FrameSender network;
    private final RaftProposalTracker proposals;
    private final LogApplier applier;
    private final Runnable onStatusChange;
    private final Consumer<Throwable> onFatalError;
    private volatile RaftCoreStatus publishedState;
    private volatile boolean sendingSnapshot;
    private volatile boolean stopped;

    RaftLoop(
            String self,
            RaftCore core,
            WriteAheadLog wal,
            RaftEventQueue mailbox,
            FrameSender network,
            RaftProposalTracker proposals,
            LogApplier applier,
            Runnable onStatusChange,
            Consumer<Throwable> onFatalError) {
        this.self = self;
        this.core = core;
        this.wal = wal;
        this.runner = new RaftIoExecutor(wal, CHUNK_BYTES, this);
        this.mailbox = mailbox;
        this.network = network;
        this.proposals = proposals;
        this.applier = applier;
        this.onStatusChange = onStatusChange;
        this.onFatalError = onFatalError;
        this.publishedState = captureState();
    }

    RaftCoreStatus publishedState() {
        return publishedState;
    }

    boolean isSendingSnapshot() {
        return sendingSnapshot;
    }

    void stop() {
        stopped = true;
        // Wakes the thread, which then exits without processing the event.
        mailbox.offer(new RaftEvent.LogPersisted(0));
    }

    @Override
    public void run() {
        try {
            List<RaftEvent> batch = new ArrayList<>();
            while (!stopped) {
                batch.clear();
                mailbox.take(batch, core.millisUntilNextStep());
                if (!stopped) {
                    step(batch);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Throwable e) {
            onFatalError.accept(e);
        }
    }

    private void step(List<RaftEvent> batch) throws IOException {
        long writtenIndex = execute(core.step(now(), batch));
        while (writtenIndex > 0) {
            writtenIndex = execute(core.step(now(), List.of(new RaftEvent.LogPersisted(writtenIndex))));
        }
        for (RaftEvent event : batch) {
            if (event instanceof RaftEvent.SnapshotTaken) {
                wal.compactTo(core.baseIndex());
            }
        }
    }

    /** Replays the entries known to be committed. Must be called before the Raft thread starts. */
    void replay() throws IOException {
        RaftStepOutput effects = core.step(now(), List.of());
        applier.apply(List.copyOf(effects.committed()));
        effects.committed().clear();
        long writtenIndex = execute(effects);
        if (writtenIndex > 0) {
            mailbox.offer(new RaftEvent.LogPersisted(writtenIndex));
        }
    }

    private static long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private long execute(RaftStepOutput effects) throws IOException {
        return runner.execute(effects, core.commitIndex());
    }

    @Override
    public void send(String to, RaftMessage message) {
        network.send(to, new RaftFrame.ConsensusMessage(message));
    }

    @Override
    public void install(SnapshotMeta meta, byte[] state) {
        applier.submitInstall(meta, state);
    }

    @Override
    public void onCommitted(List<RaftEntry> entries) {
        applier.submit(entries);
    }

    @Override
    public void onProposalRejected(RaftStepOutput.RejectedProposal rejected) {
        proposals.onRejected(rejected);
    }

    @Override
    public void onQueryResult(RaftStepOutput.QueryResult result) {
        proposals.onQueryResult(result);
    }

    private RaftCoreStatus captureState() {
        return new RaftCoreStatus(
                core.role(),
                core.leader(),
                core.term(),
                core.commitIndex(),
                core.configuration(),
                core.electionMillis());
    }

    /** Publishes the new Raft status to other threads. This precedes applying entries and returning results. */
    @Override
    public void onStateChanged() {
        RaftCoreStatus previous = publishedState;
        RaftCoreStatus current = captureState();
        publishedState = current;
        sendingSnapshot = core.isSendingSnapshot();
        if (current.term() != previous.term() || !Objects.equals(current.leader(), previous.leader())) {
            proposals.onLeadershipChanged(new RaftProposalTracker.Leadership(current.term(), current.leader()));
        }
        if (current.hasStatusChange(previous)) {
            LOG.log(
                    Objects.equals(current.leader(), previous.leader()) ? Level.DEBUG : Level.INFO,
                    "Member {0} is {1} in term {2}; leader: {3}, voters: {4}",
                    self,
                    current.role(),
                    Long.toString(current.term()),
                    current.leader(),
                    current.configuration());
            onStatusChange.run();
        }
    }
}
