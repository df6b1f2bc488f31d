package io.wgfabric.core.internal.presence;

import java.time.Duration;
import java.time.Instant;

/**
 * The period in which a node's silence may be the fault of the managers, because one of them was overloaded or paused.
 * Times are on this manager's clock. Thread-safe.
 */
final class OverloadWindow {

    /** The same bound for the removal of an ephemeral node, which cannot be undone. */
    static final Duration MAX_SILENCE_BEFORE_REMOVAL = Duration.ofHours(1);

    private Instant start = Instant.MIN;
    private Instant end = Instant.MIN;

    /** Opens the window, or extends it if it is still open at {@code from}. */
    synchronized void extend(Instant from, Instant until) {
        start = from.isAfter(end) || from.isBefore(start) ? from : start;
        end = until.isAfter(end) ? until : end;
    }

    /** Returns whether the window is open now, and already was when a node missed its deadline. */
    synchronized boolean covers(Instant deadline, Instant now) {
        return !deadline.isBefore(start) && now.isBefore(end);
    }
}
