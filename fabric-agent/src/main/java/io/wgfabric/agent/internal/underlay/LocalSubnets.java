package io.wgfabric.agent.internal.underlay;

import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.IOException;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists the subnets attached to this host and detects overlaps with the cluster's address pools. */
public final class LocalSubnets {
    private LocalSubnets() {}

    /** An address and its prefix length on a network interface. The interface is a tunnel if it belongs to a VPN. */
    public record AttachedAddress(String interfaceName, Address address, int length, boolean tunnel) {
        AttachedAddress(String interfaceName, Address address, int length) {
            this(interfaceName, address, length, false);
        }

        public Prefix network() {
            return Prefix.of(address, length);
        }
    }

    /** An overlap between an address pool and a subnet attached to this host. */
    public record PoolOverlap(Prefix pool, String interfaceName, Prefix network) {
        public String text() {
            return "cluster pool " + pool + " overlaps with " + network + " on local interface " + interfaceName;
        }
    }

    /** Returns the overlaps between the cluster's address pools and the subnets of non-overlay interfaces. */
    public static List<PoolOverlap> overlaps(
            Collection<Prefix> pools, List<AttachedAddress> attached, Set<String> overlayInterfaces) {
        List<PoolOverlap> overlaps = new ArrayList<>();
        for (AttachedAddress entry : attached) {
            for (Prefix pool : pools) {
                if (!overlayInterfaces.contains(entry.interfaceName()) && pool.overlaps(entry.network())) {
                    overlaps.add(new PoolOverlap(pool, entry.interfaceName(), entry.network()));
                }
            }
        }
        return List.copyOf(overlaps);
    }

    /** Like {@link #overlaps}, except for the interface of an imported server that still runs. */
    public static List<PoolOverlap> conflicts(
            Netmap netmap, List<AttachedAddress> attached, Set<String> overlayInterfaces) {
        GatewaySettings gateways = netmap.gateways();
        Set<String> expected = new TreeSet<>(overlayInterfaces);
        attached.stream()
                .filter(entry -> entry.tunnel()
                        && gateways != null
                        && gateways.addresses().contains(entry.address()))
                .filter(entry -> netmap.importedPools().stream().anyMatch(pool -> pool.contains(entry.address())))
                .forEach(entry -> expected.add(entry.interfaceName()));
        return overlaps(netmap.pools(), attached, expected);
    }

    /** Returns the first prefix that overlaps none of this host's subnets. Falls back to the last candidate. */
    public static Prefix firstFree(List<Prefix> candidates) {
        return firstFree(candidates, attached());
    }

    static Prefix firstFree(List<Prefix> candidates, List<AttachedAddress> attached) {
        return candidates.stream()
                .filter(candidate ->
                        overlaps(List.of(candidate), attached, Set.of()).isEmpty())
                .findFirst()
                .orElse(candidates.get(candidates.size() - 1));
    }

    /** Returns the subnets of all interfaces except the overlay interfaces. */
    static Set<Prefix> networks(List<AttachedAddress> attached, Set<String> overlayInterfaces) {
        return networks(attached.stream(), overlayInterfaces);
    }

    /** Returns the subnets of all interfaces except tunnels and the overlay interfaces. */
    static Set<Prefix> physicalNetworks(List<AttachedAddress> attached, Set<String> overlayInterfaces) {
        return networks(attached.stream().filter(entry -> !entry.tunnel()), overlayInterfaces);
    }

    private static Set<Prefix> networks(Stream<AttachedAddress> attached, Set<String> overlayInterfaces) {
        return attached.filter(entry -> !overlayInterfaces.contains(entry.interfaceName()))
                .map(AttachedAddress::network)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    static List<String> describeChanges(List<PoolOverlap> before, List<PoolOverlap> after) {
        List<String> lines = new ArrayList<>();
        for (PoolOverlap overlap : after) {
            if (!before.contains(overlap)) {
                lines.add("Address conflict: " + overlap.text()
                        + "; a node and a host with the same address cannot both be reached");
            }
        }
        for (PoolOverlap overlap : before) {
            if (!after.contains(overlap)) {
                lines.add("Address conflict resolved: " + overlap.text());
            }
        }
        return lines;
    }

    /** Returns whether sysctl settings disable IPv6. Checks the default setting and that of each named interface. */
    static boolean isIpv6Disabled(Path sysctlDirectory, Set<String> names) {
        return !Files.isDirectory(sysctlDirectory)
                || Stream.concat(Stream.of("default"), names.stream()).anyMatch(name -> {
                    try {
                        Path setting = sysctlDirectory.resolve(name).resolve("disable_ipv6");
                        return Files.readString(setting).strip().equals("1");
                    } catch (IOException e) {
                        return false; // the interface does not exist yet
                    }
                });
    }

    /** Returns the addresses of all non-loopback interfaces that are up, or none if they cannot be listed. */
    public static List<AttachedAddress> attached() {
        List<AttachedAddress> attached = new ArrayList<>();
        try {
            for (NetworkInterface link : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (link.isLoopback() || !link.isUp()) {
                    continue;
                }
                for (InterfaceAddress entry : link.getInterfaceAddresses()) {
                    Address address = Address.of(entry.getAddress());
                    int prefixLength = entry.getNetworkPrefixLength();
                    boolean valid = prefixLength > 0 && prefixLength <= address.bits();
                    attached.add(new AttachedAddress(
                            link.getName(),
                            address,
                            valid ? prefixLength : address.bits(),
                            UnderlayAddressFinder.isTunnel(link)));
                }
            }
        } catch (SocketException e) {
            // Return the addresses found so far.
        }
        return attached;
    }

    /** Fails if an overlay address pool in the join token overlaps a subnet attached to this host. */
    public static void requireNoOverlap(
            List<Prefix> pools, List<AttachedAddress> attached, Set<String> overlayInterfaces) {
        List<PoolOverlap> overlaps = overlaps(pools, attached, overlayInterfaces);
        if (!overlaps.isEmpty()) {
            String advice = "; remove that subnet from this host, or choose another"
                    + " --pool for the cluster (the token was not used)";
            throw new ControlPlaneException(409, "pool-overlap", overlaps.get(0).text() + advice);
        }
    }
}
