package io.wgfabric.manager.internal.rest.watch;

import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends liveness probes to a node while its watch stream is idle. This lets the node send fewer heartbeats. The node's
 * HTTP library acknowledges probes, not its agent. Probing therefore stops unless heartbeats keep arriving, so a
 * node whose agent hangs goes offline. Times are monotonic nanoseconds. Thread-safe.
 */
public final class NetmapStreamKeepalive {
    private final Timing timing;
    private final Supplier<BooleanSupplier> sendProbe;

    /** The time of the node's last heartbeat that renewed the lease. Null before the first. */
    private @Nullable Long requestedAt;

    private KeepaliveMode requestedMode = KeepaliveMode.ACTIVE;

    /** When the node first asked for {@link #requestedMode}. */
    private long modeRequestedAt;

    private @Nullable Long sentAt;

    /** A callback that checks for a reply to the outstanding keepalive probe. Null if none is outstanding. */
    private @Nullable BooleanSupplier pendingProbe;

    private @Nullable Long lastAckedSentAt;

    NetmapStreamKeepalive(Timing timing, Supplier<BooleanSupplier> sendProbe) {
        this.timing = timing;
        this.sendProbe = sendProbe;
    }

    /**
     * Starts or continues probing for one {@link Timing#probeLease}. Returns whether the node may lower its heartbeat rate, which
     * requires that it has answered a recent probe. Nothing ends a lease early, because heartbeats can arrive out of
     * order: a copy for a second manager may reach this one under another address.
     */
    public synchronized boolean renewLease(KeepaliveMode requested, long now) {
        boolean answered = lastAckedSentAt != null
                && now - lastAckedSentAt < 2 * mode(now).interval(timing).toNanos();
        modeRequestedAt = requested == requestedMode ? modeRequestedAt : now;
        requestedMode = requested;
        requestedAt = now;
        return answered;
    }

    /** Returns the current mode. The idle mode starts one probe late, so that the other managers first learn of it. */
    synchronized KeepaliveMode mode(long now) {
        if (!isRequested(now)) {
            return KeepaliveMode.BASIC;
        }
        boolean tooEarly = requestedMode == KeepaliveMode.IDLE
                && now - modeRequestedAt < timing.activeProbeInterval().toNanos();
        return tooEarly ? KeepaliveMode.ACTIVE : requestedMode;
    }

    private boolean isRequested(long now) {
        return requestedAt != null && now - requestedAt < timing.probeLease().toNanos();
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
        long interval = mode(now).interval(timing).toNanos();
        return sentAt == null || Math.floorDiv(now, interval) != Math.floorDiv(sentAt, interval);
    }

    private synchronized void recordSent(BooleanSupplier probe, long now) {
        pendingProbe = probe;
        sentAt = now;
    }
}
