package io.wgfabric.api.node;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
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
 * @param addresses the device's existing addresses, at most one per family; empty to allocate one of each family
 * @param routes the subnet routes of the device, which are approved immediately
 * @param sameSite see {@code Command.ApproveRoutes}
 * @param ttl how long until the device is removed, from 1 second to {@code ClusterLimits.MAX_DEVICE_TTL}; null for no
 *     expiry
 * @param presharedKey the encrypted PSK that the device shares with the gateways; null for none
 */
public record AgentlessDeviceSpec(
        NodeId id,
        NodeName name,
        PublicKey key,
        List<Address> addresses,
        SortedSet<String> tags,
        List<Prefix> routes,
        boolean sameSite,
        @Nullable Duration ttl,
        @Nullable Bytes presharedKey) {
    public AgentlessDeviceSpec {
        Objects.requireNonNull(id);
        Objects.requireNonNull(name);
        Objects.requireNonNull(key);
        addresses = requireOnePerFamily(addresses);
        tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
        routes = List.copyOf(routes);
    }

    static List<Address> requireOnePerFamily(List<Address> addresses) {
        if (addresses.stream().map(Address::isV4).distinct().count() < addresses.size()) {
            throw new IllegalArgumentException("at most one IPv4 and one IPv6 address are allowed per node");
        }
        return addresses.stream().sorted().toList();
    }
}
