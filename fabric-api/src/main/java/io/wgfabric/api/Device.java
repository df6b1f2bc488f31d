package io.wgfabric.api;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A device that shall become a {@link Node}.
 *
 * @param addresses those that it has already; empty to get one of each family
 * @param routes the networks behind it, approved at once
 * @param sameSite as in {@link Command.ApproveRoutes}
 * @param ttl the time after which it is removed, at most {@link Limits#DEVICE_TTL}; null for never
 * @param presharedKey the key that it shares with the gateways, sealed; null for none
 */
public record Device(
        NodeId id,
        NodeName name,
        PublicKey key,
        List<Address> addresses,
        SortedSet<String> tags,
        List<Prefix> routes,
        boolean sameSite,
        @Nullable Duration ttl,
        @Nullable Bytes presharedKey) {
    public Device {
        Objects.requireNonNull(id);
        Objects.requireNonNull(name);
        Objects.requireNonNull(key);
        addresses = oneOfEachFamily(addresses);
        tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
        routes = List.copyOf(routes);
    }

    static List<Address> oneOfEachFamily(List<Address> addresses) {
        if (addresses.stream().map(Address::isV4).distinct().count() < addresses.size()) {
            throw new IllegalArgumentException("a node has at most one IPv4 and one IPv6 address");
        }
        return addresses.stream().sorted().toList();
    }
}
