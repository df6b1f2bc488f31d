package io.wgfabric.core.internal.cluster;

import org.jspecify.annotations.Nullable;

/** Thrown when a backup cannot be created or read. The message is one line. Retrying does not help. */
public final class BackupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    BackupException(String message) {
        this(message, null);
    }

    BackupException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
