package io.wgfabric.api.internal.state;

import io.wgfabric.api.internal.ClusterLimits;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The cluster-wide settings for topology and automatic key rotation.
 *
 * @param rotateEvery the key age at which a node's keys are rotated automatically, from
 *     {@link ClusterLimits#MIN_KEY_ROTATION_INTERVAL} to {@link ClusterLimits#MAX_KEY_ROTATION_INTERVAL}; null to
 *     disable automatic rotation
 */
public record MeshSettings(Topology topology, @Nullable Duration rotateEvery) {
    /** The default settings: a full mesh without automatic key rotation. */
    public static final MeshSettings DEFAULT = new MeshSettings(Topology.MESH, null);

    public MeshSettings {
        Objects.requireNonNull(topology);
        if (rotateEvery != null
                && (rotateEvery.compareTo(ClusterLimits.MIN_KEY_ROTATION_INTERVAL) < 0
                        || rotateEvery.compareTo(ClusterLimits.MAX_KEY_ROTATION_INTERVAL) > 0)) {
            throw new IllegalArgumentException("key rotation interval must be between "
                    + ClusterLimits.MIN_KEY_ROTATION_INTERVAL.toSeconds() + " seconds and "
                    + ClusterLimits.MAX_KEY_ROTATION_INTERVAL.toDays() + " days, or disabled");
        }
    }
}
