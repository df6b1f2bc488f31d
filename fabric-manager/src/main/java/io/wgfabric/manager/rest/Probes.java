package io.wgfabric.manager.rest;

import io.wgfabric.core.presence.PresenceTracker;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Probes the watch stream of a node at rest, so that the node need not send heartbeats that say nothing new. A probe is
 * answered by the node's HTTP library and not by its agent. So probes end unless heartbeats ask for them again and
 * again, and a node whose agent hangs goes offline. Times are monotonic nanoseconds. Thread-safe.
 */
final class Probes {
    /** The time for which a heartbeat has the stream probed: the next one may be lost. */
    static final Duration LEASE =
            PresenceTracker.IDLE_HEARTBEAT_INTERVAL.multipliedBy(2).plus(PresenceTracker.HEARTBEAT_INTERVAL);

    private static final long PAUSE_NANOS = PresenceTracker.HEARTBEAT_INTERVAL.toNanos();

    private final Supplier<BooleanSupplier> stream;

    /** The time of the last heartbeat, if it asked for probes. */
    private @Nullable Long wanted;

    /** The time of the last probe; null before the first. */
    private @Nullable Long sent;

    /** Tells whether the last probe is answered; null once that is known. */
    private @Nullable BooleanSupplier open;

    /** The time of the last probe that was answered; null before the first. */
    private @Nullable Long answered;

    /** @param stream sends a probe; see {@link io.wgfabric.manager.http.RestResponse.StreamOutput#probe} */
    Probes(Supplier<BooleanSupplier> stream) {
        this.stream = stream;
    }

    /**
     * Notes a heartbeat of the node.
     *
     * @param rests whether the node shall rest
     * @return whether it may, since its stream answers
     */
    synchronized boolean heartbeat(boolean rests, long now) {
        wanted = rests ? (Long) now : null;
        return rests && answered != null && now - answered < 2 * PAUSE_NANOS;
    }

    /**
     * Looks for the answer to the last probe, and sends the next one if it is due. One thread calls it, a few times a
     * second.
     *
     * @param alive gets the age of a probe that was answered
     */
    void tend(long now, Consumer<Duration> alive) {
        // Sending may end the stream, which takes other locks.
        if (isDue(now, alive)) {
            await(stream.get(), now);
        }
    }

    private synchronized boolean isDue(long now, Consumer<Duration> alive) {
        if (wanted == null || now - wanted >= LEASE.toNanos()) {
            open = null;
            return false;
        }
        if (open != null && sent != null && open.getAsBoolean()) {
            open = null;
            answered = sent;
            alive.accept(Duration.ofNanos(now - sent));
        }
        return sent == null || now - sent >= PAUSE_NANOS;
    }

    private synchronized void await(BooleanSupplier probe, long now) {
        open = probe;
        sent = now;
    }
}
