package io.wgfabric.core.internal.devices;

import io.wgfabric.api.internal.net.AddressRanges;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The networks that a device routes through its tunnel. They do not depend on the access policy, because a device's
 * configuration is written only once.
 *
 * @param warnings one sentence for each effect of the routes that a user may not expect
 */
record DeviceRoutes(List<Prefix> allowedIps, List<String> warnings) {
    /** WireGuard clients exempt their own packets from default routes, but not all do so for other routes. */
    static final DeviceRoutes FULL_TUNNEL = new DeviceRoutes(
            List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0")),
            List.of("If you import this full tunnel into NetworkManager, it starts at once and at every boot."));

    /**
     * Selects the pools and all approved subnets that the device can safely route.
     *
     * @param own the subnets behind the device
     * @param host the address or DNS name that the device connects to
     * @param gatewayAddresses the underlay addresses of the gateways
     */
    static DeviceRoutes splitTunnel(
            List<Prefix> pools, List<Prefix> approved, List<Prefix> own, String host, List<Address> gatewayAddresses) {
        Optional<Address> literal = parseAddress(host);
        // Only the device can resolve a name. Assume that it leads to a public address.
        List<Address> endpoints = literal.map(List::of)
                .orElseGet(() -> gatewayAddresses.stream()
                        .filter(address -> !AddressRanges.isPrivate(address.toPrefix()))
                        .toList());
        List<Prefix> allowedIps = new ArrayList<>(pools);
        List<String> warnings = new ArrayList<>();
        for (Prefix subnet : new TreeSet<>(approved)) {
            if (subnet.length() == 0 || own.contains(subnet)) {
                continue;
            }
            Optional<String> conflict = findConflict(subnet, own, endpoints);
            if (conflict.isPresent()) {
                warnings.add("AllowedIPs omits " + subnet + ", which " + conflict.get() + ".");
                continue;
            }
            allowedIps.add(subnet);
            if (literal.isEmpty() && gatewayAddresses.stream().anyMatch(subnet::contains)) {
                warnings.add("If " + host + " resolves to an address in " + subnet
                        + " on the device, remove that subnet from AllowedIPs to avoid a routing loop.");
            }
        }
        return new DeviceRoutes(Prefix.outermost(allowedIps), List.copyOf(warnings));
    }

    DeviceRoutes withoutIpv6() {
        return new DeviceRoutes(
                allowedIps.stream().filter(Prefix::isV4).toList(),
                equals(FULL_TUNNEL)
                        ? List.of("IPv6 traffic bypasses this tunnel; disable IPv6 on the device and on its LAN.")
                        : warnings);
    }

    private static Optional<String> findConflict(Prefix subnet, List<Prefix> own, List<Address> endpoints) {
        if (own.stream().anyMatch(subnet::overlaps)) {
            return Optional.of("overlaps a subnet behind the device");
        }
        if (AddressRanges.NON_ROUTABLE.stream().anyMatch(subnet::overlaps)) {
            return Optional.of("includes loopback, link-local or multicast addresses");
        }
        return endpoints.stream()
                .filter(subnet::contains)
                .findFirst()
                .map(address -> "contains the gateway address " + address + " and could cause a routing loop;"
                        + " give the gateways a host outside it, then add the device again");
    }

    private static Optional<Address> parseAddress(String host) {
        try {
            return Optional.of(Address.parse(host));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
