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

    /** The keepalive and probe intervals that an agent supports. */
    public enum Mode {
        DEFAULT(NetmapStream.PING_INTERVAL, NodePresenceTracker.PROBE_INTERVAL),
        /** The stream is silent between probes. */
        QUIET(NodePresenceTracker.PROBE_INTERVAL, NodePresenceTracker.PROBE_INTERVAL),
        /** Like {@link #QUIET}, with a longer probe interval. Only for a node without an active tunnel. */
        IDLE(NodePresenceTracker.IDLE_PROBE_INTERVAL, NodePresenceTracker.IDLE_PROBE_INTERVAL);

        private final Duration maxSilence;
        private final long probeIntervalNanos;

        Mode(Duration maxSilence, Duration probeInterval) {
            this.maxSilence = maxSilence;
            probeIntervalNanos = probeInterval.toNanos();
        }
    }

    private final Supplier<BooleanSupplier> sendProbe;

    /** The time of the node's last request for keepalive pings. Null before the first. */
    private @Nullable Long requestedAt;

    private Mode requestedMode = Mode.DEFAULT;

    /** When the node first asked for {@link #requestedMode}. */
    private long modeRequestedAt;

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
     */
    public synchronized boolean renewLease(Mode requested, long now) {
        boolean answered = lastAckedSentAt != null && now - lastAckedSentAt < 2 * mode(now).probeIntervalNanos;
        modeRequestedAt = requested == requestedMode ? modeRequestedAt : now;
        requestedMode = requested;
        requestedAt = now;
        return answered;
    }

    /** Returns the longest time that the stream may stay without a line. */
    synchronized Duration maxSilence(long now) {
        return (isRequested(now) ? mode(now) : Mode.DEFAULT).maxSilence;
    }

    /** The idle mode starts one regular probe interval late, so that the other managers first learn of it. */
    private Mode mode(long now) {
        boolean tooEarly = requestedMode == Mode.IDLE && now - modeRequestedAt < Mode.QUIET.probeIntervalNanos;
        return tooEarly ? Mode.QUIET : requestedMode;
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
        long interval = mode(now).probeIntervalNanos;
        return sentAt == null || Math.floorDiv(now, interval) != Math.floorDiv(sentAt, interval);
    }

    private synchronized void recordSent(BooleanSupplier probe, long now) {
        pendingProbe = probe;
        sentAt = now;
    }
}
