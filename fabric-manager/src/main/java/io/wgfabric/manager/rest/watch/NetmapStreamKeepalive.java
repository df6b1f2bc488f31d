package io.wgfabric.manager.rest.watch;

import io.wgfabric.core.presence.NodePresenceTracker;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends liveness probes to a node while its netmap stream is idle. This lets the node send fewer heartbeats. The node's
 * HTTP library acknowledges probes, not its agent. Probing therefore stops unless heartbeats keep requesting it, so a
 * node whose agent hangs goes offline. Times are monotonic nanoseconds. Thread-safe.
 */
public final class NetmapStreamKeepalive {
    /** How long a node's request for keepalive probes stays valid. Allows for one late heartbeat. */
    static final Duration LEASE =
            NodePresenceTracker.IDLE_HEARTBEAT_INTERVAL.plus(NodePresenceTracker.HEARTBEAT_INTERVAL);

    private static final long INTERVAL_NANOS = NodePresenceTracker.PROBE_INTERVAL.toNanos();

    private final Supplier<BooleanSupplier> sendProbe;

    /** The time of the node's last request for keepalive pings. Null before the first. */
    private @Nullable Long requestedAt;

    /** Whether the node accepts a stream that is silent between probes. */
    private boolean quiet;

    private @Nullable Long sentAt;

    /** A callback that checks for a reply to the outstanding keepalive probe. Null if none is outstanding. */
    private @Nullable BooleanSupplier pendingProbe;

    private @Nullable Long lastAckedSentAt;

    NetmapStreamKeepalive(Supplier<BooleanSupplier> sendProbe) {
        this.sendProbe = sendProbe;
    }

    /**
     * Starts or continues probing for one {@link #LEASE}. Returns whether the node may lower its heartbeat rate, which
     * requires that it has answered a recent probe. Nothing ends a lease early, because heartbeats can arrive out of
     * order: a copy for a second manager may reach this one under another address.
     *
     * @param quietRequested whether the node accepts a stream that is silent between probes
     */
    public synchronized boolean renewLease(boolean quietRequested, long now) {
        quiet = quietRequested;
        requestedAt = now;
        return lastAckedSentAt != null && now - lastAckedSentAt < 2 * INTERVAL_NANOS;
    }

    /** Returns whether the keepalive lines that accompany the probes are the only ones that the node needs. */
    synchronized boolean isQuiet(long now) {
        return quiet && isRequested(now);
    }

    private boolean isRequested(long now) {
        return requestedAt != null && now - requestedAt < LEASE.toNanos();
    }

    /**
     * Starts a liveness probe if one is due, and returns whether it did. Once the last probe is answered, passes its age
     * to {@code onAlive}. Called by a single thread, a few times per second.
     */
    boolean tick(long now, Consumer<Duration> onAlive) {
        boolean due = isDue(now, onAlive);
        if (due) {
            recordSent(sendProbe.get(), now);
        }
        return due;
    }

    private synchronized boolean isDue(long now, Consumer<Duration> onAlive) {
        if (!isRequested(now)) {
            pendingProbe = null;
            return false;
        }
        if (pendingProbe != null && sentAt != null && pendingProbe.getAsBoolean()) {
            pendingProbe = null;
            lastAckedSentAt = sentAt;
            onAlive.accept(Duration.ofNanos(now - sentAt));
        }
        // All streams are probed in the same tick, so that the manager wakes and gossips once for all of them.
        return sentAt == null || Math.floorDiv(now, INTERVAL_NANOS) != Math.floorDiv(sentAt, INTERVAL_NANOS);
    }

    private synchronized void recordSent(BooleanSupplier probe, long now) {
        pendingProbe = probe;
        sentAt = now;
    }
}
