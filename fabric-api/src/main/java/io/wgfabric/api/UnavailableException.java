package io.wgfabric.api;

import org.jspecify.annotations.Nullable;

/**
 * The fabric cannot decide now, for example without a majority of its managers. Ask again under the same request id:
 * whatever became of the first request, it takes effect once. The message is one line for an operator.
 */
public class UnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean inDoubt;

    public UnavailableException(String message, boolean inDoubt, @Nullable Throwable cause) {
        super(message, cause);
        this.inDoubt = inDoubt;
    }

    /** Returns whether the request may have taken effect, or may yet; if false, it has changed nothing. */
    public final boolean isInDoubt() {
        return inDoubt;
    }
}
