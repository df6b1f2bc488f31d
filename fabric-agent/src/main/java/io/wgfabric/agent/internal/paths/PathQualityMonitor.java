package io.wgfabric.agent.internal.paths;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Examines a path that answers its checks: which packet size it passes, whether another path is faster, and whether
 * WireGuard can complete a handshake on it. Performs no I/O; times are monotonic milliseconds. Not thread-safe.
 */
final class PathQualityMonitor {
    /** How long a handshake may be overdue on a direct path. WireGuard's next attempt, after 5 s, then takes a relay. */
    private static final long HANDSHAKE_TIMEOUT_MILLIS = 3_000;

    /** The same for a session in use. Only its initiator renews it, and that end may send nothing for 10 s. */
    private static final long RENEWAL_TIMEOUT_MILLIS = 12_000;

    private final PathMtuProber mtu = new PathMtuProber();
    private RoundTripComparator roundTrips = new RoundTripComparator();
    private @Nullable NetworkPath selected;
    private long comparisonDueAt;
    private long handshakeOverdueSince = PathState.NEVER;
    private boolean isHandshakeStalled;
    private long largeSampleAt = Long.MIN_VALUE;

    PathMtuProber mtu() {
        return mtu;
    }

    /** Starts to examine a path. Its MTU is remembered if it is the one that the connection used last. */
    void onSelected(NetworkPath path, long now) {
        if (!path.equals(selected)) {
            mtu.restart();
        }
        selected = path;
        comparisonDueAt = now + RoundTripComparator.INTERVAL_MILLIS;
    }

    /** Forgets the round-trip times, which may no longer apply. */
    void resetRoundTrips() {
        roundTrips = new RoundTripComparator();
    }

    boolean hasAnswered(NetworkPath path) {
        return roundTrips.hasAnswered(path);
    }

    Optional<Long> lowestRoundTripMillis(NetworkPath path) {
        return roundTrips.lowestMillis(path);
    }

    /** Returns when the other paths should be measured next. */
    long comparisonDueAt() {
        return canImprove() ? comparisonDueAt : Long.MAX_VALUE;
    }

    /** A search is skipped if no sample since the previous one had enough traffic for a large packet. */
    long probeDueAt(boolean samplesTraffic) {
        return samplesTraffic
                        && !mtu.isSearching()
                        && largeSampleAt < mtu.dueAt() - PathMtuProber.SEARCH_INTERVAL_MILLIS
                ? Long.MAX_VALUE
                : mtu.dueAt();
    }

    /** Records the bytes that were sent between two samples. */
    void recordSent(long bytes, long now) {
        largeSampleAt = bytes > PathMtuProber.FLOOR ? now : largeSampleAt;
    }

    /** Returns whether to measure the other paths now, and if so, assumes that this is done. */
    boolean tryStartComparison(long now) {
        if (now < comparisonDueAt()) {
            return false;
        }
        comparisonDueAt = now + RoundTripComparator.INTERVAL_MILLIS;
        roundTrips.startRound();
        return true;
    }

    private boolean canImprove() {
        return selected != null && roundTrips.canImprove(selected);
    }

    /** Records an answered check, and returns whether its path should replace the selected one. */
    boolean recordAnswer(NetworkPath path, long roundTripMillis) {
        roundTrips.record(path, roundTripMillis);
        return selected != null
                && (roundTrips.compete(path, roundTripMillis, selected) || (!isUsable(selected) && isUsable(path)));
    }

    /**
     * @param isOverdue whether the tunnel is in use, but lacks a session or has failed to renew it
     * @param graceMillis the additional time that long round trips call for
     */
    void recordHandshake(boolean isOverdue, boolean hasSession, long graceMillis, long now) {
        if (!isOverdue || handshakeOverdueSince == PathState.NEVER) {
            handshakeOverdueSince = isOverdue ? now : PathState.NEVER;
        }
        isHandshakeStalled = isOverdue
                && now - handshakeOverdueSince
                        >= graceMillis + (hasSession ? RENEWAL_TIMEOUT_MILLIS : HANDSHAKE_TIMEOUT_MILLIS);
    }

    /** Some firewalls drop only WireGuard's handshakes, which no check resembles. A relay hides them in its frames. */
    boolean isUsable(NetworkPath path) {
        return !isHandshakeStalled || path instanceof NetworkPath.Relayed;
    }
}
