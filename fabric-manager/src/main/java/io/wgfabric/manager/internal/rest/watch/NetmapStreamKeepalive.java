package io.wgfabric.manager.internal.rest.watch;

import io.wgfabric.protocol.internal.Timing;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends liveness probes to a node while its watch stream is idle. This lets the node send fewer heartbeats. The node's
 * HTTP library acknowledges probes, not its agent. Probing therefore stops unless heartbeats keep requesting it, so a
 * node whose agent hangs goes offline. Times are monotonic nanoseconds. Thread-safe.
 */
public final class NetmapStreamKeepalive {
    /** How long a node's request for keepalive probes stays valid. Allows for one late heartbeat. */
    static final Duration LEASE = Timing.IDLE_HEARTBEAT_INTERVAL.plus(Timing.HEARTBEAT_INTERVAL);

    /** How often a node is probed. The stream is silent between probes. */
    public enum Mode {
        /** For a node with an active tunnel. */
        ACTIVE(Timing.PROBE_INTERVAL),
        /** For a node without an active tunnel, whose failure affects no traffic. */
        IDLE(Timing.IDLE_PROBE_INTERVAL);

        private final Duration probeInterval;

        Mode(Duration probeInterval) {
            this.probeInterval = probeInterval;
        }
    }

    private final Supplier<BooleanSupplier> sendProbe;

    /** The time of the node's last request for keepalive pings. Null before the first. */
    private @Nullable Long requestedAt;

    private Mode requestedMode = Mode.ACTIVE;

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
        boolean answered = lastAckedSentAt != null
                && now - lastAckedSentAt < 2 * mode(now).probeInterval.toNanos();
        modeRequestedAt = requested == requestedMode ? modeRequestedAt : now;
        requestedMode = requested;
        requestedAt = now;
        return answered;
    }

    /** Returns the longest time that the stream may stay without a line. */
    synchronized Duration maxSilence(long now) {
        return isRequested(now) ? mode(now).probeInterval : NetmapStream.PING_INTERVAL;
    }

    /** The idle mode starts one regular probe interval late, so that the other managers first learn of it. */
    private Mode mode(long now) {
        boolean tooEarly = requestedMode == Mode.IDLE && now - modeRequestedAt < Mode.ACTIVE.probeInterval.toNanos();
        return tooEarly ? Mode.ACTIVE : requestedMode;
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
        long interval = mode(now).probeInterval.toNanos();
        return sentAt == null || Math.floorDiv(now, interval) != Math.floorDiv(sentAt, interval);
    }

    private synchronized void recordSent(BooleanSupplier probe, long now) {
        pendingProbe = probe;
        sentAt = now;
    }
}
