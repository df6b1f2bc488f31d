package io.wgfabric.agent.internal.underlay;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.system.HostAddress;
import io.wgfabric.protocol.internal.system.InterfaceClassifier;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks the non-overlay subnets of this host. Thread-safe. */
public final class LocalNetworkMonitor {
    private static final Logger LOGGER = System.getLogger(LocalNetworkMonitor.class.getName());
    private static final Path IPV4_SYSCTL = Path.of("/proc/sys/net/ipv4/conf");
    private static final Path IPV6_SYSCTL = Path.of("/proc/sys/net/ipv6/conf");

    private final @Nullable String interfaceName;
    private volatile Set<Prefix> attached = Set.of();
    private volatile Set<Prefix> physicalNetworks = Set.of();
    private volatile List<Address> ownAddresses = List.of();

    private boolean wasIpv6Disabled;
    private List<LocalSubnets.PoolOverlap> overlaps = List.of();

    /** @param interfaceName the overlay interface, or null if the node has none, which disables monitoring */
    public LocalNetworkMonitor(@Nullable String interfaceName) {
        this.interfaceName = interfaceName;
    }

    /** Rereads this host's subnets and logs each new overlap with the overlay address pools. */
    public synchronized void refresh(Netmap netmap) {
        if (interfaceName == null) {
            return;
        }
        Set<String> overlayInterfaces = new HostResources(interfaceName).wireGuardInterfaces();
        List<LocalSubnets.AttachedAddress> addresses = LocalSubnets.attached();
        attached = LocalSubnets.networks(addresses, overlayInterfaces);
        physicalNetworks = LocalSubnets.physicalNetworks(addresses, overlayInterfaces);
        ownAddresses = addresses.stream()
                .filter(own -> !own.tunnel() && !overlayInterfaces.contains(own.interfaceName()))
                .filter(own -> !InterfaceClassifier.isContainerNetwork(own.interfaceName()))
                .map(LocalSubnets.AttachedAddress::address)
                .toList();
        List<LocalSubnets.PoolOverlap> current = LocalSubnets.conflicts(netmap, addresses, overlayInterfaces);
        for (String message : LocalSubnets.describeChanges(overlaps, current)) {
            LOGGER.log(Level.WARNING, message);
        }
        overlaps = current;
    }

    /** Returns whether the OS has a network interface for the tunnel. False for an in-process tunnel. */
    public boolean hasHostInterface() {
        return interfaceName != null && Files.exists(IPV4_SYSCTL.resolve(interfaceName));
    }

    /** Returns whether the overlay interfaces of this host cannot have IPv6 addresses. */
    public static boolean isIpv6Disabled(String interfaceName) {
        return LocalSubnets.isIpv6Disabled(IPV6_SYSCTL, new HostResources(interfaceName).wireGuardInterfaces());
    }

    /** Like {@link #restrictToSupported}, but assumes that the host's setting has not changed since that call. */
    public DesiredWireGuardState restrictAsBefore(DesiredWireGuardState desired) {
        return wasIpv6Disabled ? desired.withoutIpv6() : desired;
    }

    /** Removes IPv6 from the desired WireGuard state if this host has IPv6 disabled. */
    public DesiredWireGuardState restrictToSupported(DesiredWireGuardState desired) {
        boolean needsIpv6 = !desired.addresses().stream().allMatch(Address::isV4);
        boolean ipv6Disabled = needsIpv6 && interfaceName != null && isIpv6Disabled(interfaceName);
        if (ipv6Disabled && !wasIpv6Disabled) {
            String message = "IPv6 is disabled on this host (net.ipv6.conf.default.disable_ipv6);"
                    + " using only IPv4 on the overlay";
            LOGGER.log(Level.WARNING, message);
        }
        wasIpv6Disabled = ipv6Disabled;
        return ipv6Disabled ? desired.withoutIpv6() : desired;
    }

    /** Returns the current addresses of this host, except those on the overlay and on container networks. */
    public List<HostAddress> addresses() {
        Set<String> overlayInterfaces =
                interfaceName == null ? Set.of() : new HostResources(interfaceName).wireGuardInterfaces();
        return HostAddress.list().stream()
                .filter(own -> !overlayInterfaces.contains(own.interfaceName()))
                .toList();
    }

    public Set<Prefix> attached() {
        return attached;
    }

    /** Returns the subnets attached to non-tunnel interfaces. */
    public Set<Prefix> physicalNetworks() {
        return physicalNetworks;
    }

    /** Returns the host's addresses at the last {@link #refresh}, except those on tunnels and container networks. */
    public List<Address> ownAddresses() {
        return ownAddresses;
    }
}
