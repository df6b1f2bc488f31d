package io.wgfabric.core.log;

import io.wgfabric.api.UnavailableException;
import org.jspecify.annotations.Nullable;

/** A log could not do what was asked. The message is one line for an operator. */
public final class LogException extends UnavailableException {
    private static final long serialVersionUID = 1L;

    /** The knowledge of whether the command was applied. */
    public enum Outcome {
        /** The command was not and will not be applied; a repeat is safe. */
        NOT_APPLIED,
        /** The command may be applied later, or was; send it again under the same request id. */
        UNKNOWN
    }

    private final boolean withoutMajority;

    private LogException(Outcome outcome, String message, @Nullable Throwable cause, boolean withoutMajority) {
        super(message, outcome == Outcome.UNKNOWN, cause);
        this.withoutMajority = withoutMajority;
    }

    public LogException(Outcome outcome, String message, @Nullable Throwable cause) {
        this(outcome, message, cause, false);
    }

    public LogException(Outcome outcome, String message) {
        this(outcome, message, null);
    }

    /**
     * Makes the exception for a command that was refused at once, since no leader has been known for longer than an
     * election takes: nothing was applied.
     */
    public static LogException noMajority(String message) {
        return new LogException(Outcome.NOT_APPLIED, message, null, true);
    }

    public Outcome outcome() {
        return isInDoubt() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
    }

    /** Whether the command was refused since there is no majority, so that to repeat it soon is no use. */
    public boolean isWithoutMajority() {
        return withoutMajority;
    }
}
