package io.wgfabric.protocol.internal.storage;

import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Map;

/**
 * Describes failed file operations for users. For the most common failures, such as a missing permission, the message of a
 * {@link FileSystemException} is only a path, and the reason is in the exception's type.
 */
public final class FileErrors {
    /** The texts of strerror(3), which the JDK uses for all other failures. */
    private static final Map<Class<?>, String> REASONS = Map.of(
            AccessDeniedException.class, "Permission denied",
            DirectoryNotEmptyException.class, "Directory not empty",
            FileAlreadyExistsException.class, "File exists",
            NoSuchFileException.class, "No such file or directory",
            NotDirectoryException.class, "Not a directory");

    private FileErrors() {}

    /** Returns the failure's message, with the reason if it lacks one, as in {@code /etc/hosts: Permission denied}. */
    public static String describe(Throwable failure) {
        if (failure instanceof FileSystemException e) {
            return e.getReason() == null ? e.getMessage() + ": " + reason(e) : String.valueOf(e.getMessage());
        }
        return reason(failure);
    }

    /** Like {@link #describe}, but omits the path, for a message that already names the file. */
    public static String reason(Throwable failure) {
        String reason = failure instanceof FileSystemException e ? e.getReason() : failure.getMessage();
        if (reason != null && !reason.isBlank()) {
            return reason;
        }
        return REASONS.getOrDefault(failure.getClass(), failure.getClass().getSimpleName());
    }
}
