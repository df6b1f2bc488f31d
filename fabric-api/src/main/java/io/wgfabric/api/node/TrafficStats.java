package io.wgfabric.api.node;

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
    public TrafficStats {
        if (isNegative(newestHandshakeSeconds)
                || isNegative(oldestHandshakeSeconds)
                || receivedBytes < 0
                || sentBytes < 0) {
            throw new IllegalArgumentException(
                    "invalid heartbeat: handshake ages and byte counters must not be negative");
        }
    }

    private static boolean isNegative(@Nullable Long value) {
        return value != null && value < 0;
    }
}
