package io.wgfabric.core.internal.log;

import java.util.function.Supplier;

/**
 * A deterministic state machine driven by a {@link ReplicatedLog}. It is called by one thread at a time, in log order.
 */
public interface ReplicatedStateMachine {

    /**
     * Applies a committed command and returns its result. The result and the new state must be identical on every
     * member. If this method throws, the log halts the replica rather than skipping the command.
     *
     * @param index the command's log index; increasing, but not necessarily consecutive
     */
    byte[] apply(long index, byte[] command);

    /**
     * Validates a command proposed by another Raft member. Returns the bytes that the leader appends to the log. May be
     * called from any thread at any time.
     *
     * @param member the proposer, as authenticated by its connection
     * @throws RuntimeException if no replica could apply the command, which is then dropped
     */
    default byte[] onProposal(String member, byte[] command) {
        return command;
    }

    /**
     * Captures the current state in the format that {@link #restore} accepts. Called between commands. The supplier is
     * invoked once, on another thread, while further commands are applied: it should do the slow work, but must not
     * read mutable state.
     */
    Supplier<byte[]> snapshot();

    /** Replaces the entire state with a snapshot. */
    void restore(byte[] snapshot);

    /**
     * Called when the replicated log stops permanently. The cause is a disk error, a corrupt entry or an exception in
     * {@link #apply}.
     */
    void onHalt(Throwable cause);
}
