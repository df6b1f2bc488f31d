package io.wgfabric.scale.history;

import org.jspecify.annotations.Nullable;

/**
 * A client's request together with its response, recorded for linearizability checking. An operation without a response
 * is indeterminate: it may take effect at any time after its invocation, or never.
 *
 * @param process the name of the client process, for diagnostics
 * @param invoked the invocation time, in any unit, on a clock shared by all processes
 * @param returned the return time, not before {@code invoked}, or {@link #NEVER} if there was no response
 * @param output the response; null if and only if there was none
 */
public record RecordedOperation<I, O>(
        String process,
        long invoked,
        long returned,
        I input,
        @Nullable O output) {
    /** The return time of an operation that never returned. */
    public static final long NEVER = Long.MAX_VALUE;

    public RecordedOperation {
        if (returned < invoked) {
            throw new IllegalArgumentException("a recorded operation cannot return before it was invoked");
        }
        if ((returned == NEVER) != (output == null)) {
            throw new IllegalArgumentException(
                    "a recorded operation needs both a return time and an output, or neither");
        }
    }

    public static <I, O> RecordedOperation<I, O> of(String process, long invoked, long returned, I input, O output) {
        return new RecordedOperation<>(process, invoked, returned, input, output);
    }

    public static <I, O> RecordedOperation<I, O> indeterminate(String process, long invoked, I input) {
        return new RecordedOperation<>(process, invoked, NEVER, input, null);
    }

    public boolean isIndeterminate() {
        return returned == NEVER;
    }

    @Override
    public String toString() {
        String end = isIndeterminate() ? "?" : Long.toString(returned);
        return process + " [" + invoked + ", " + end + "] " + input + " -> " + (output == null ? "?" : output);
    }
}
