package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the two ends of a tunnel from starting a handshake at the same time. WireGuard abandons its own handshake when
 * it receives an initiation, so two that cross cancel each other, and both ends retry only after 5 s.
 *
 * <p>Initiations therefore travel between the agents, inside connectivity checks. The end with the lower node ID
 * withholds the peer's initiation from WireGuard while its own is under way. The other end always delivers, and drops
 * its own. Performs no I/O; times are monotonic milliseconds. Not thread-safe.
 */
final class HandshakeArbiter {
    /** The time after which WireGuard replaces an initiation (REKEY_TIMEOUT). */
    private static final long LIFETIME_MILLIS = 5_000;

    /** How long the peer's WireGuard has to respond once its agent has the initiation. */
    private static final long PRIORITY_MILLIS = 1_000;

    /** How long WireGuard has to respond to a delivered initiation. Its own may have been queued before that. */
    private static final long RESPONSE_MILLIS = 250;

    /** How long copies of a delivered initiation are withheld. A later one covers for a WireGuard that was not ready. */
    private static final long DUPLICATE_MILLIS = 900;

    /**
     * The most that long round trips add to the time for a response. Giving up on a response that is only late lets the
     * initiations cross.
     */
    private static final long MAX_GRACE_MILLIS = 2_500;

    /**
     * How long a series of unanswered initiations gets that additional time. After that, one WireGuard may be ignoring the
     * other's, as it does when a clock was set back, so both ends must get their turn.
     */
    private static final long MAX_GRACE_SERIES_MILLIS = 4 * LIFETIME_MILLIS;

    private final boolean hasPriority;
    private final LongSupplier timeoutMillis;

    private @Nullable Bytes own;
    private long startedAt = PathState.NEVER;
    private long seriesStartedAt = PathState.NEVER;
    private long acknowledgedAt = PathState.NEVER;

    private @Nullable Bytes delivered;
    private long deliveredAt = PathState.NEVER;

    /** @param timeoutMillis supplies the timeout that recent round trips call for */
    HandshakeArbiter(NodeId self, NodeId peer, LongSupplier timeoutMillis) {
        this.timeoutMillis = timeoutMillis;
        hasPriority = self.compareTo(peer) < 0;
    }

    /** Records an initiation from the local WireGuard. */
    void start(Bytes initiation, long now) {
        if (now - startedAt > 2 * LIFETIME_MILLIS) {
            seriesStartedAt = now;
        }
        own = initiation;
        startedAt = now;
        acknowledgedAt = PathState.NEVER;
    }

    /** Forgets the local initiation, because WireGuard has responded to the peer's or has a new key. */
    void cancel() {
        own = null;
    }

    /** Returns the initiation to send to the peer now, or null. */
    @Nullable Bytes outgoing(long now) {
        return now - startedAt < LIFETIME_MILLIS && now - deliveredAt >= extend(RESPONSE_MILLIS) ? own : null;
    }

    /** Records that the peer's agent has received an initiation. */
    void acknowledge(Bytes initiation, long now) {
        if (Objects.equals(initiation, own) && acknowledgedAt == PathState.NEVER) {
            acknowledgedAt = now;
        }
    }

    /** Returns whether to deliver the peer's initiation to WireGuard. */
    boolean accept(Bytes initiation, long now) {
        boolean ownUnderWay = outgoing(now) != null
                && (acknowledgedAt == PathState.NEVER || now - acknowledgedAt < extend(PRIORITY_MILLIS));
        boolean duplicate = Objects.equals(initiation, delivered) && now - deliveredAt < DUPLICATE_MILLIS;
        if (duplicate || (hasPriority && ownUnderWay)) {
            return false;
        }
        delivered = initiation;
        deliveredAt = now;
        return true;
    }

    private long extend(long millis) {
        boolean hasGrace = startedAt - seriesStartedAt < MAX_GRACE_SERIES_MILLIS;
        return hasGrace ? millis + Math.min(timeoutMillis.getAsLong(), MAX_GRACE_MILLIS) : millis;
    }
}
