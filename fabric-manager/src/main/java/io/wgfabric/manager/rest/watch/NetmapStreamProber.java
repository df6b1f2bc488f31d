package io.wgfabric.manager.rest.watch;

import io.wgfabric.core.presence.NodePresenceTracker;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends liveness probes on an idle node's netmap stream, so that the node can send fewer heartbeats. The node's HTTP
 * library acknowledges probes, not its agent. Probing therefore stops unless heartbeats keep requesting it, so a node
 * whose agent hangs goes offline. Times are monotonic nanoseconds. Thread-safe.
 */
public final class NetmapStreamProber {
    /** How long probing continues after a heartbeat. Allows for one lost heartbeat. */
    static final Duration LEASE =
            NodePresenceTracker.IDLE_HEARTBEAT_INTERVAL.multipliedBy(2).plus(NodePresenceTracker.HEARTBEAT_INTERVAL);

    private static final long INTERVAL_NANOS = NodePresenceTracker.HEARTBEAT_INTERVAL.toNanos();

    private final Supplier<BooleanSupplier> sendProbe;

    /** Time of the last heartbeat, or null if it did not request probing. */
    private @Nullable Long requestedAt;

    /** Time at which the last probe was sent, or null before the first. */
    private @Nullable Long sentAt;

    /** Checks whether the last probe was acknowledged; null if no probe is outstanding. */
    private @Nullable BooleanSupplier pendingProbe;

    /** Send time of the last acknowledged probe, or null before the first. */
    private @Nullable Long lastAckedSentAt;

    /**
     * Creates a prober for one stream.
     *
     * @param sendProbe sends a probe; see {@link io.wgfabric.manager.http.RestResponse.StreamOutput#probe}
     */
    NetmapStreamProber(Supplier<BooleanSupplier> sendProbe) {
        this.sendProbe = sendProbe;
    }

    /**
     * Records a heartbeat from the node.
     *
     * @param idle whether the node should go idle
     * @return whether it may go idle, which requires a recently acknowledged probe
     */
    public synchronized boolean onHeartbeat(boolean idle, long now) {
        requestedAt = idle ? (Long) now : null;
        return idle && lastAckedSentAt != null && now - lastAckedSentAt < 2 * INTERVAL_NANOS;
    }

    /**
     * Checks for an acknowledgment and sends the next probe if it is due. Called by a single thread, a few times per
     * second.
     *
     * @param onAlive receives the age of an acknowledged probe
     */
    public void tick(long now, Consumer<Duration> onAlive) {
        // Send outside the lock: sending may end the stream, which acquires other locks.
        if (isDue(now, onAlive)) {
            recordSent(sendProbe.get(), now);
        }
    }

    private synchronized boolean isDue(long now, Consumer<Duration> onAlive) {
        if (requestedAt == null || now - requestedAt >= LEASE.toNanos()) {
            pendingProbe = null;
            return false;
        }
        if (pendingProbe != null && sentAt != null && pendingProbe.getAsBoolean()) {
            pendingProbe = null;
            lastAckedSentAt = sentAt;
            onAlive.accept(Duration.ofNanos(now - sentAt));
        }
        return sentAt == null || now - sentAt >= INTERVAL_NANOS;
    }

    private synchronized void recordSent(BooleanSupplier probe, long now) {
        pendingProbe = probe;
        sentAt = now;
    }
}
