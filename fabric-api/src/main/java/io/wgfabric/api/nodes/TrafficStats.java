package io.wgfabric.api.nodes;

import org.jspecify.annotations.Nullable;

/**
 * Traffic statistics aggregated over all of a node's tunnels.
 *
 * @param newestHandshakeSeconds the age of the most recent handshake; null if there was none
 * @param oldestHandshakeSeconds the greatest handshake age among live sessions; null if there are none
 * @param receivedBytes the bytes received since the WireGuard peer entries were created
 * @param sentBytes the bytes sent since the WireGuard peer entries were created
 */
public record TrafficStats(
        @Nullable Long newestHandshakeSeconds,
        @Nullable Long oldestHandshakeSeconds,
        long receivedBytes,
        long sentBytes) {
    /** The lifetime of a WireGuard session (REJECT_AFTER_TIME). */
    private static final long SESSION_SECONDS = 180;

    public TrafficStats {
        if (isNegative(newestHandshakeSeconds)
                || isNegative(oldestHandshakeSeconds)
                || receivedBytes < 0
                || sentBytes < 0) {
            throw new IllegalArgumentException(
                    "invalid heartbeat: handshake ages and byte counters must not be negative");
        }
    }

    /**
     * Returns these statistics as of a later time, assuming no further handshake. If only some sessions have expired by
     * then, the greatest age is the session lifetime, which is an upper bound.
     *
     * @param seconds the time since the statistics were read; ignored unless positive
     */
    public TrafficStats after(long seconds) {
        if (newestHandshakeSeconds == null || seconds <= 0) {
            return this;
        }
        long newest = Math.min(newestHandshakeSeconds, Long.MAX_VALUE - seconds) + seconds;
        Long oldest = oldestHandshakeSeconds == null || newest > SESSION_SECONDS
                ? null
                : Math.min(oldestHandshakeSeconds, SESSION_SECONDS - seconds) + seconds;
        return new TrafficStats(newest, oldest, receivedBytes, sentBytes);
    }

    private static boolean isNegative(@Nullable Long value) {
        return value != null && value < 0;
    }
}
