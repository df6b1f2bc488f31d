package io.wgfabric.cli.output;

import io.wgfabric.protocol.internal.storage.FileErrors;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Formats exceptions as single-line messages for users. */
public final class ErrorMessageFormatter {
    private static final int MAX_LENGTH = 400;

    private ErrorMessageFormatter() {}

    public static String oneLine(Throwable thrown) {
        Throwable failure = unwrap(thrown);
        String line = CliRemedyWording.INSTANCE
                .wordFailure(FileErrors.describe(failure), failure)
                .strip()
                .replaceAll("\\s*\\R\\s*", " ");
        return line.length() <= MAX_LENGTH ? line : line.substring(0, MAX_LENGTH) + "…";
    }

    public static Throwable unwrap(Throwable thrown) {
        Throwable cause = thrown;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
