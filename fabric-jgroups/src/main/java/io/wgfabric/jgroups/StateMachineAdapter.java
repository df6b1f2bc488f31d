package io.wgfabric.jgroups;

import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedStateMachine;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Drives a replica from jgroups-raft. jgroups-raft carries on after an exception in the state machine, so this class
 * reports the failure and never calls the replica again. Guarded by the Raft lock, except where noted.
 */
final class StateMachineAdapter implements StateMachine {
    private static final System.Logger LOG = System.getLogger(StateMachineAdapter.class.getName());

    private final ReplicatedStateMachine replica;
    private final ProposalTracker proposals;
    private final Consumer<Throwable> onFailure;
    private long index;
    private long term;
    private volatile long appliedIndex;
    private volatile boolean stopped;

    StateMachineAdapter(ReplicatedStateMachine replica, ProposalTracker proposals, Consumer<Throwable> onFailure) {
        this.replica = replica;
        this.proposals = proposals;
        this.onFailure = onFailure;
    }

    /** Thread-safe. */
    void stop() {
        stopped = true;
    }

    /** Thread-safe. */
    boolean isStopped() {
        return stopped;
    }

    /** Returns the index of the last entry that was applied, not counting snapshots. Thread-safe. */
    long appliedIndex() {
        return appliedIndex;
    }

    /** Sets the position of the next entry, which jgroups-raft does not pass to {@link #apply}. */
    void beforeApply(long entryIndex, long entryTerm) {
        requireRunning();
        index = entryIndex;
        term = entryTerm;
    }

    @Override
    public byte @Nullable [] apply(byte[] data, int offset, int length, boolean serializeResponse) {
        try {
            Proposal proposal = Proposal.decode(data, offset, length);
            boolean valid = proposal.term() == term;
            boolean isCommand = valid && proposal.kind() == Proposal.Kind.COMMAND;
            byte[] result = isCommand ? replica.apply(index, proposal.command()) : new byte[0];
            appliedIndex = index;
            if (valid) {
                proposals.onApplied(proposal, result);
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        }
        return null;
    }

    /** Returns what the leader appends for another member's proposal. Thread-safe. */
    Proposal validate(String proposer, Proposal proposal) {
        if (proposal.kind() != Proposal.Kind.COMMAND) {
            return proposal.with(Proposal.Kind.NOOP, new byte[0]);
        }
        try {
            if (proposal.command().length <= ReplicatedLog.MAX_COMMAND_BYTES) {
                return proposal.with(Proposal.Kind.COMMAND, replica.onProposal(proposer, proposal.command()));
            }
        } catch (RuntimeException e) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Rejected an invalid command from Raft member {0}: {1}",
                    proposer,
                    e.getClass().getName());
        }
        return proposal.with(Proposal.Kind.REJECTED, new byte[0]);
    }

    Supplier<byte[]> capture() {
        requireRunning();
        return replica.snapshot();
    }

    static void writeState(byte[] state, DataOutput out) throws IOException {
        out.writeInt(state.length);
        out.write(state);
    }

    @Override
    public void writeContentTo(DataOutput out) throws IOException {
        writeState(capture().get(), out);
    }

    @Override
    public void readContentFrom(DataInput in) throws IOException {
        requireRunning();
        try {
            byte[] state = new byte[in.readInt()];
            in.readFully(state);
            replica.restore(state);
            proposals.onSnapshotInstalled();
        } catch (IOException | RuntimeException | Error e) {
            fail(e);
            throw e;
        }
    }

    private void fail(Throwable cause) {
        stopped = true;
        onFailure.accept(cause);
    }

    private void requireRunning() {
        if (stopped) {
            throw new IllegalStateException("the replica has stopped");
        }
    }
}
