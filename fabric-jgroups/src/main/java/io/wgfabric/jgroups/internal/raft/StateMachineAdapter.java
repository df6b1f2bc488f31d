package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.storage.Snapshot;
import java.io.DataInput;
import java.io.DataOutput;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * The state that the log replicates: the application's replica and the current generation. jgroups-raft carries on
 * after an exception in the state machine, so this class reports the failure and never calls the replica again. Its
 * accessors are thread-safe.
 */
final class StateMachineAdapter implements StateMachine {
    private final ReplicatedStateMachine replica;
    private final ProposalTracker proposals;
    private final Consumer<Throwable> onFailure;
    private long nextIndex;
    private @Nullable LogEntry nextEntry;
    private long appliedTerm;
    private volatile long appliedIndex;
    private volatile Generation generation = Generation.NONE;
    private volatile Generation establishedGeneration = Generation.NONE;
    private volatile boolean stopped;

    StateMachineAdapter(ReplicatedStateMachine replica, ProposalTracker proposals, Consumer<Throwable> onFailure) {
        this.replica = replica;
        this.proposals = proposals;
        this.onFailure = onFailure;
    }

    void stop() {
        stopped = true;
    }

    boolean isStopped() {
        return stopped;
    }

    long appliedIndex() {
        return appliedIndex;
    }

    /** Returns the generation that the last stop entry or snapshot named. */
    Generation generation() {
        return generation;
    }

    /**
     * Returns the last generation that has committed an entry. Until the current one has, a majority of its voters may
     * not know that it has started, and may need a voter of the previous one to tell them.
     */
    Generation establishedGeneration() {
        return establishedGeneration;
    }

    /** Sets the next entry, because jgroups-raft passes neither its index nor its term to {@link #apply}. */
    void beforeApply(long index, LogEntry entry) {
        if (stopped) {
            throw new IllegalStateException("the replica has stopped");
        }
        nextIndex = index;
        nextEntry = entry;
    }

    @Override
    public byte @Nullable [] apply(byte[] data, int offset, int length, boolean serializeResponse) {
        try {
            Proposal proposal = Proposal.of(Objects.requireNonNull(nextEntry));
            byte[] result = proposal.kind() == Proposal.Kind.COMMAND
                    ? replica.apply(nextIndex, proposal.payload())
                    : new byte[0];
            establishedGeneration = generation;
            if (proposal.kind() == Proposal.Kind.STOP) {
                generation = Generation.decode(proposal.payload());
            }
            appliedIndex = nextIndex;
            appliedTerm = proposal.term();
            proposals.onApplied(proposal, result);
        } catch (RuntimeException | Error e) {
            stopped = true;
            onFailure.accept(e);
        }
        return null;
    }

    /** Captures the state. The result does the slow work of encoding it, and may be called on any thread. */
    Supplier<Snapshot> capture() {
        long index = appliedIndex;
        long term = appliedTerm;
        Generation current = generation;
        Supplier<byte[]> state = replica.snapshot();
        return () -> new Snapshot(index, term, current, state.get());
    }

    void restore(Snapshot snapshot) {
        replica.restore(snapshot.state());
        generation = snapshot.generation();
        establishedGeneration = snapshot.generation();
        appliedIndex = snapshot.index();
        appliedTerm = snapshot.term();
        proposals.onSnapshotInstalled();
    }

    @Override
    public void writeContentTo(DataOutput out) {
        throw new UnsupportedOperationException("use capture");
    }

    @Override
    public void readContentFrom(DataInput in) {
        throw new UnsupportedOperationException("use restore");
    }
}
