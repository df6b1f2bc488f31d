package io.wgfabric.core.internal.log;

import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Thrown when a member must not run from its stored log, because the log is damaged or is an old copy. The message
 * gives no remedy, which depends on whether other members exist.
 */
public final class UnusableLogException extends IOException {
    private static final long serialVersionUID = 1L;

    public UnusableLogException(String message) {
        super(message);
    }

    /** Returns the exception of this type that caused a failure, if there is one. */
    public static Optional<UnusableLogException> find(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .filter(UnusableLogException.class::isInstance)
                .map(UnusableLogException.class::cast)
                .findFirst();
    }
}
