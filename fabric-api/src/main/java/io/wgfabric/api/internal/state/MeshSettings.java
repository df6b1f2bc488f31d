package io.wgfabric.api.internal.state;

import io.wgfabric.api.internal.ClusterLimits;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The cluster-wide settings for topology, automatic key rotation and relays.
 *
 * @param rotateEvery the key age at which a node's keys are rotated automatically, from
 *     {@link ClusterLimits#MIN_KEY_ROTATION_INTERVAL} to {@link ClusterLimits#MAX_KEY_ROTATION_INTERVAL}; null to
 *     disable automatic rotation
 * @param relayMbps the megabits per second that each relay forwards, up to {@value #MAX_RELAY_MBPS}; 0 to forward no
 *     traffic, and null for {@value #DEFAULT_RELAY_MBPS}
 */
public record MeshSettings(
        Topology topology,
        @Nullable Duration rotateEvery,
        @Nullable Integer relayMbps) {
    public static final int DEFAULT_RELAY_MBPS = 1_000;
    public static final int MAX_RELAY_MBPS = 100_000;

    /** The default settings: a full mesh without automatic key rotation. */
    public static final MeshSettings DEFAULT = new MeshSettings(Topology.MESH, null);

    public MeshSettings {
        Objects.requireNonNull(topology);
        if (relayMbps != null && (relayMbps < 0 || relayMbps > MAX_RELAY_MBPS)) {
            throw new IllegalArgumentException("relay rate must be between 0 and " + MAX_RELAY_MBPS + " Mbit/s");
        }
        relayMbps = Objects.equals(relayMbps, DEFAULT_RELAY_MBPS) ? null : relayMbps;
        if (rotateEvery != null
                && (rotateEvery.compareTo(ClusterLimits.MIN_KEY_ROTATION_INTERVAL) < 0
                        || rotateEvery.compareTo(ClusterLimits.MAX_KEY_ROTATION_INTERVAL) > 0)) {
            throw new IllegalArgumentException("key rotation interval must be between "
                    + ClusterLimits.MIN_KEY_ROTATION_INTERVAL.toSeconds() + " seconds and "
                    + ClusterLimits.MAX_KEY_ROTATION_INTERVAL.toDays() + " days, or disabled");
        }
    }

    /** Creates settings with the default relay rate. */
    public MeshSettings(Topology topology, @Nullable Duration rotateEvery) {
        this(topology, rotateEvery, null);
    }

    public MeshSettings withTopology(Topology changed) {
        return new MeshSettings(changed, rotateEvery, relayMbps);
    }

    public int relayMbpsOrDefault() {
        return Objects.requireNonNullElse(relayMbps, DEFAULT_RELAY_MBPS);
    }
}
