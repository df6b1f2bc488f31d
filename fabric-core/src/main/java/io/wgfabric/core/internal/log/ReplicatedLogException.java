package io.wgfabric.core.internal.log;

import io.wgfabric.api.internal.UnavailableException;
import org.jspecify.annotations.Nullable;

/** Thrown when an operation on the replicated log fails. The message is one line, suitable for operators. */
public final class ReplicatedLogException extends UnavailableException {
    private static final long serialVersionUID = 1L;

    /** Whether the failed command may have been applied. */
    public enum Outcome {
        /** The command was not applied and never will be; it is safe to retry. */
        NOT_APPLIED,
        /**
         * The command's outcome is unknown. It may have been applied or may be applied later; retry with the same
         * request ID.
         */
        UNKNOWN
    }

    private final boolean noQuorum;
    private final boolean majorityUnreachable;

    private ReplicatedLogException(
            Outcome outcome, String message, @Nullable Throwable cause, boolean noQuorum, boolean majorityUnreachable) {
        super(message, outcome == Outcome.UNKNOWN, cause);
        this.noQuorum = noQuorum;
        this.majorityUnreachable = majorityUnreachable;
    }

    public ReplicatedLogException(Outcome outcome, String message, @Nullable Throwable cause) {
        this(outcome, message, cause, false, false);
    }

    public ReplicatedLogException(Outcome outcome, String message) {
        this(outcome, message, null);
    }

    /** Creates the exception for a command that was not applied because there is no Raft quorum. */
    public static ReplicatedLogException noQuorum(String message) {
        return new ReplicatedLogException(Outcome.NOT_APPLIED, message, null, true, false);
    }

    /** Like {@link #noQuorum}, if the reason is that this member has no connection to a majority of the voters. */
    public static ReplicatedLogException majorityUnreachable(String message) {
        return new ReplicatedLogException(Outcome.NOT_APPLIED, message, null, true, true);
    }

    public Outcome outcome() {
        return isInDoubt() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
    }

    /** Returns whether the command was rejected for lack of a quorum. If so, an immediate retry is pointless. */
    public boolean isNoQuorum() {
        return noQuorum;
    }

    /** Returns whether a majority of the voters may be lost. If not, a disaster recovery would only do harm. */
    public boolean isMajorityUnreachable() {
        return majorityUnreachable;
    }
}
