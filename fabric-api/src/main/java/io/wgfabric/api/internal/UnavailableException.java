package io.wgfabric.api.internal;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the cluster cannot process a request, for example because it has no quorum. Retry with the same request
 * ID: the command takes effect at most once, even if the first attempt was committed. The message is one human-readable
 * line.
 */
public class UnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean inDoubt;

    public UnavailableException(String message, boolean inDoubt, @Nullable Throwable cause) {
        super(message, cause);
        this.inDoubt = inDoubt;
    }

    /** Returns whether the request may have taken effect or may still do so. If false, it changed nothing. */
    public final boolean isInDoubt() {
        return inDoubt;
    }
}
