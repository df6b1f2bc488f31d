package io.wgfabric.core.internal.presence;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * Records when this manager did not run, as in a long garbage collection or the migration of its virtual machine.
 * Heartbeats could not reach it then, so that time is not the nodes' silence. Thread-safe.
 */
final class PauseHistory {
    private static final int MAX_PAUSES = 64;

    private record Pause(Instant start, Instant end) {}

    /** Newest first. */
    private volatile List<Pause> pauses = List.of();

    synchronized void record(Instant start, Instant end) {
        pauses = Stream.concat(Stream.of(new Pause(start, end)), pauses.stream())
                .limit(MAX_PAUSES)
                .toList();
    }

    /** Returns how long this manager has run between two times. */
    Duration runningTime(Instant from, Instant to) {
        Duration total = Duration.between(from, to);
        for (Pause pause : pauses) {
            if (!pause.end().isAfter(from)) {
                break;
            }
            total = total.minus(Duration.between(pause.start().isAfter(from) ? pause.start() : from, pause.end()));
        }
        return total;
    }
}
