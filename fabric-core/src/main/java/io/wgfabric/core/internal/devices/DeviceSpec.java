package io.wgfabric.core.internal.devices;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The parameters for adding a WireGuard client that runs no agent. Such a device becomes a {@link Node}.
 *
 * @param addresses the device's existing addresses, at most {@link ClusterLimits#MAX_DEVICE_ADDRESSES}; empty to
 *     allocate one of each family
 * @param routes the subnet routes of the device, which are approved immediately
 * @param sameSite see {@code ApproveRoutes}
 * @param ttl how long until the device is removed, from 1 second to {@code ClusterLimits.MAX_DEVICE_TTL}; null for no
 *     expiry
 * @param presharedKey the encrypted PSK that the device shares with the gateways; null for none
 * @param tunnel null for the defaults
 */
public record DeviceSpec(
        NodeId id,
        NodeName name,
        PublicKey key,
        List<Address> addresses,
        SortedSet<String> tags,
        List<Prefix> routes,
        boolean sameSite,
        @Nullable Duration ttl,
        @Nullable Bytes presharedKey,
        @Nullable DeviceTunnelOptions tunnel) {
    public DeviceSpec {
        Objects.requireNonNull(id);
        Objects.requireNonNull(name);
        Objects.requireNonNull(key);
        if (addresses.size() > ClusterLimits.MAX_DEVICE_ADDRESSES) {
            throw new IllegalArgumentException(
                    "a device can have at most " + ClusterLimits.MAX_DEVICE_ADDRESSES + " addresses");
        }
        addresses = addresses.stream().sorted().toList();
        tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
        routes = List.copyOf(routes);
    }
}
