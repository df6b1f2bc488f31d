package io.wgfabric.agent.internal.paths;

import org.jspecify.annotations.Nullable;

/**
 * Examines a path that answers its checks: which packet size it passes, whether another path is faster, and whether
 * WireGuard can complete a handshake on it. Performs no I/O; times are monotonic milliseconds. Not thread-safe.
 */
final class PathQualityMonitor {
    /** How long a handshake may be overdue on a direct path. WireGuard's next attempt, after 5 s, then takes a relay. */
    private static final long HANDSHAKE_TIMEOUT_MILLIS = 3_000;

    private final PathMtuProber mtu = new PathMtuProber();
    private @Nullable RoundTripComparator roundTrips;
    private long comparisonDueAt;
    private long handshakeOverdueSince = PathState.NEVER;
    private boolean isHandshakeStalled;
    private long largeSampleAt = Long.MIN_VALUE;

    PathMtuProber mtu() {
        return mtu;
    }

    /** Starts to examine a path. Its MTU is remembered if it is the one that the connection used last. */
    void onSelected(NetworkPath path, long now) {
        if (roundTrips == null || !roundTrips.selected().equals(path)) {
            mtu.restart();
        }
        roundTrips = new RoundTripComparator(path);
        comparisonDueAt = now + RoundTripComparator.INTERVAL_MILLIS;
    }

    /** Returns when the next probe or comparison is due. */
    long dueAt(boolean samplesTraffic) {
        return Math.min(probeDueAt(samplesTraffic), canImprove() ? comparisonDueAt : Long.MAX_VALUE);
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
        if (!canImprove() || now < comparisonDueAt) {
            return false;
        }
        comparisonDueAt = now + RoundTripComparator.INTERVAL_MILLIS;
        return true;
    }

    private boolean canImprove() {
        return roundTrips != null && roundTrips.canImprove();
    }

    /** Records an answered check, and returns whether its path should replace the selected one. */
    boolean recordAnswer(NetworkPath path, long roundTripMillis) {
        return roundTrips != null
                && (roundTrips.record(path, roundTripMillis) || (!isUsable(roundTrips.selected()) && isUsable(path)));
    }

    /** @param isOverdue whether the tunnel is in use, but lacks a session or has failed to renew it */
    void recordHandshake(boolean isOverdue, long now) {
        if (!isOverdue || handshakeOverdueSince == PathState.NEVER) {
            handshakeOverdueSince = isOverdue ? now : PathState.NEVER;
        }
        isHandshakeStalled = isOverdue && now - handshakeOverdueSince >= HANDSHAKE_TIMEOUT_MILLIS;
    }

    /** Some firewalls drop only WireGuard's handshakes, which no check resembles. A relay hides them in its frames. */
    boolean isUsable(NetworkPath path) {
        return !isHandshakeStalled || path instanceof NetworkPath.Relayed;
    }
}
