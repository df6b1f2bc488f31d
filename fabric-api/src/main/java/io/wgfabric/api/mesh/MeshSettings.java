package io.wgfabric.api.mesh;

import io.soabase.recordbuilder.core.RecordBuilder;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.schema.Default;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The cluster-wide settings for topology, automatic key rotation, relays, the MTU and flow logs.
 *
 * @param topology which nodes have direct tunnels to each other
 * @param rotateEverySeconds the age at which WireGuard keys are rotated; absent if automatic rotation is disabled
 * @param relayMbps the megabits per second that each relay forwards, up to 100000; 0 to forward no traffic. Default: 1000
 * @param mtu the upper bound of the overlay MTU, from 1280 to 8920 bytes. Default: 1420
 * @param flowLogs whether nodes record their connections. Default: false
 */
@RecordBuilder
@RecordBuilder.Options(addStaticBuilder = false, enableGetters = false)
public record MeshSettings(
        Topology topology,
        @Nullable Long rotateEverySeconds,
        @Default("" + MeshSettings.DEFAULT_RELAY_MBPS) int relayMbps,
        @Default("" + MeshSettings.DEFAULT_MTU) int mtu,
        @Default("false") boolean flowLogs)
        implements MeshSettingsBuilder.With {
    public static final int DEFAULT_RELAY_MBPS = 1_000;
    public static final int MAX_RELAY_MBPS = 100_000;

    /** The default MTU, as in wg-quick. It is Ethernet's 1,500 bytes minus the IPv6 and WireGuard overhead. */
    public static final int DEFAULT_MTU = 1420;

    /** The lowest MTU at which an interface can carry IPv6 (RFC 8200 section 5). */
    public static final int MIN_MTU = 1280;

    /** The MTU that fills a 9,000-byte jumbo frame. */
    public static final int MAX_MTU = 8920;

    /** The settings of a new cluster. Derive others from them, as in {@code DEFAULT.withMtu(1380)}. */
    public static final MeshSettings DEFAULT =
            new MeshSettings(Topology.MESH, null, DEFAULT_RELAY_MBPS, DEFAULT_MTU, false);

    public MeshSettings {
        Objects.requireNonNull(topology);
        if (relayMbps < 0 || relayMbps > MAX_RELAY_MBPS) {
            throw new IllegalArgumentException("relay rate must be between 0 and " + MAX_RELAY_MBPS + " Mbit/s");
        }
        if (mtu < MIN_MTU || mtu > MAX_MTU) {
            throw new IllegalArgumentException("MTU must be between " + MIN_MTU + " and " + MAX_MTU + " bytes");
        }
        if (rotateEverySeconds != null
                && (rotateEverySeconds < ClusterLimits.MIN_KEY_ROTATION_INTERVAL.toSeconds()
                        || rotateEverySeconds > ClusterLimits.MAX_KEY_ROTATION_INTERVAL.toSeconds())) {
            throw new IllegalArgumentException("key rotation interval must be between "
                    + ClusterLimits.MIN_KEY_ROTATION_INTERVAL.toSeconds() + " seconds and "
                    + ClusterLimits.MAX_KEY_ROTATION_INTERVAL.toDays() + " days, or disabled");
        }
    }

    /** Returns the age at which keys are rotated, or null if automatic rotation is disabled. */
    public @Nullable Duration rotateEvery() {
        return rotateEverySeconds == null ? null : Duration.ofSeconds(rotateEverySeconds);
    }

    /** Returns a copy that rotates keys at this age, in whole seconds. Null disables automatic rotation. */
    public MeshSettings withRotateEvery(@Nullable Duration age) {
        return withRotateEverySeconds(age == null ? null : age.toSeconds());
    }

    /** The network topology, which determines which nodes have direct tunnels to each other. */
    public enum Topology implements TextEnum {
        /** Full mesh: every node has a tunnel to every other node. */
        MESH,
        /** Hub and spoke: every node has a tunnel to each hub, and the hubs forward traffic between spokes. */
        HUB;

        /**
         * Parses {@code mesh} or {@code hub}.
         *
         * @throws IllegalArgumentException for any other text
         */
        public static Topology parse(String text) {
            for (Topology topology : values()) {
                if (topology.text().equals(text)) {
                    return topology;
                }
            }
            throw new IllegalArgumentException("invalid topology: must be 'mesh' or 'hub'");
        }
    }
}
