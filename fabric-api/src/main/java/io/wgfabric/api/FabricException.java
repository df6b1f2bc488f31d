package io.wgfabric.api;

import io.wgfabric.api.common.Remedy;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Thrown when the cluster rejects a call or cannot complete it. The message is one line with the cause and the remedy. */
public final class FabricException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ProblemType type;
    private final transient @Nullable Remedy remedy;

    public FabricException(ProblemType type, String message) {
        this(type, message, null);
    }

    public FabricException(ProblemType type, String message, @Nullable Throwable cause) {
        this(type, message, cause, null);
    }

    public FabricException(ProblemType type, String message, @Nullable Throwable cause, @Nullable Remedy remedy) {
        super(message, cause);
        this.type = Objects.requireNonNull(type);
        this.remedy = remedy;
    }

    /** Returns the kind of problem, on which a program can branch. */
    public ProblemType type() {
        return type;
    }

    /** Returns the remedy that the message names, as data. Empty if there is none, or the message alone describes it. */
    public Optional<Remedy> remedy() {
        return Optional.ofNullable(remedy);
    }

    /**
     * Returns whether the cluster has refused the call, so that nothing has changed and a retry would fail too.
     * Otherwise a change may have taken effect, and is safe to repeat only {@linkplain Fabric#withIdempotencyKey with an
     * idempotency key}.
     */
    public boolean isRejection() {
        return type.category() != ProblemType.Category.UNAVAILABLE;
    }
}
