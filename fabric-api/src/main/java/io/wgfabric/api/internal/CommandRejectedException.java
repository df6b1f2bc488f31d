package io.wgfabric.api.internal;

import io.wgfabric.api.ProblemType;

/**
 * Thrown for a rejected command or request. A retry of a command with the same
 * request ID fails again.
 */
public final class CommandRejectedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient CommandRejection rejection;

    public CommandRejectedException(CommandRejection rejection) {
        super(rejection.message());
        this.rejection = rejection;
    }

    public CommandRejectedException(ProblemType reason, String message) {
        this(new CommandRejection(reason, message));
    }

    public CommandRejection rejection() {
        return rejection;
    }
}
