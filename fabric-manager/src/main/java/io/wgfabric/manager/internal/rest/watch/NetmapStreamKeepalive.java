package io.wgfabric.manager.internal.rest.watch;

import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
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
    private static final int SPARSE_BATCHES = 12;

    private final int batch = ThreadLocalRandom.current().nextInt(SPARSE_BATCHES);
    private final Timing timing;
    private final Supplier<BooleanSupplier> sendProbe;

    /** The time of the node's last heartbeat that renewed the lease. Null before the first. */
    private @Nullable Long requestedAt;

    private long leaseNanos;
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
     * Starts or continues probing until the next heartbeat is overdue. Returns whether the node may lower its heartbeat rate, which
     * requires that it has answered a recent probe. Nothing ends a lease early, because heartbeats can arrive out of
     * order: a copy for a second manager may reach this one under another address.
     */
    public synchronized boolean renewLease(KeepaliveMode requested, long now) {
        boolean answered = lastAckedSentAt != null
                && now - lastAckedSentAt < 2 * requestedMode.interval(timing).toNanos();
        modeRequestedAt = requested == requestedMode ? modeRequestedAt : now;
        requestedMode = requested;
        requestedAt = now;
        Duration lease = requested == KeepaliveMode.SPARSE
                ? timing.sparseHeartbeatInterval().plus(timing.sparseProbeInterval())
                : timing.probeLease();
        leaseNanos = lease.toNanos();
        return answered;
    }

    /** Returns the current mode. A slower mode starts one probe late, so that the other managers first learn of it. */
    synchronized KeepaliveMode mode(long now) {
        if (!isRequested(now)) {
            return KeepaliveMode.BASIC;
        }
        boolean tooEarly = now - modeRequestedAt < timing.activeProbeInterval().toNanos();
        return tooEarly ? KeepaliveMode.ACTIVE : requestedMode;
    }

    private boolean isRequested(long now) {
        return requestedAt != null && now - requestedAt < leaseNanos;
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
        // Thousands at once would delay updates, so sparse probes are spread.
        KeepaliveMode mode = mode(now);
        long interval = mode.interval(timing).toNanos();
        long offset = mode == KeepaliveMode.SPARSE ? interval / SPARSE_BATCHES * batch : 0;
        return sentAt == null || Math.floorDiv(now + offset, interval) != Math.floorDiv(sentAt + offset, interval);
    }

    private synchronized void recordSent(BooleanSupplier probe, long now) {
        pendingProbe = probe;
        sentAt = now;
    }
}
