package io.wgfabric.agent.internal.firewall;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import io.wgfabric.protocol.internal.system.InterfaceClassifier;
import java.io.IOException;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The facts about this host's non-overlay interfaces that the packet filter depends on. Immutable.
 *
 * @param external the interfaces that lead to other hosts: those with a default route or on top of hardware
 * @param containers the names of the interfaces of local containers and virtual machines; a trailing {@code *} is a
 *     wildcard
 * @param containerSubnets the subnets of those interfaces, except link-local ones
 * @param publicSubnets the subnets and addresses of this host that are in the public address space
 */
public record HostInterfaces(
        Set<String> external, Set<String> containers, List<Prefix> containerSubnets, List<Prefix> publicSubnets) {
    /** A host without interfaces. */
    public static final HostInterfaces NONE = new HostInterfaces(Set.of(), Set.of(), List.of(), List.of());

    private static final Pattern QUOTABLE_NAME = Pattern.compile("[\\w.@=+-]+");
    private static final Path SYSFS = Path.of("/sys/class/net");

    /** {@code IFF_MASTER} and {@code IFF_NOARP}. Only a VRF or a bond can have both, and sysfs names no type for a VRF. */
    private static final int VRF_FLAGS = 0x400 | 0x80;

    /** The length of the largest prefix that a site normally has (RFC 6177). */
    private static final int SITE_PREFIX_LENGTH = 48;

    /** The number of routes to read per address family. A BGP router has a million. */
    private static final int MAX_ROUTES = 10_000;

    public HostInterfaces {
        external = Set.copyOf(external);
        containers = Set.copyOf(containers);
        containerSubnets = List.copyOf(containerSubnets);
        publicSubnets = List.copyOf(publicSubnets);
    }

    private record Route(Prefix destination, boolean onLink, String interfaceName) {}

    /** Reads the interfaces of this process's network namespace, except those with the given names. */
    public static HostInterfaces read(Set<String> overlay) throws IOException {
        Set<String> external = new TreeSet<>();
        Set<String> containers = new TreeSet<>();
        Set<Prefix> containerSubnets = new TreeSet<>();
        Set<Prefix> subnets = new TreeSet<>();
        InterfaceClassifier.CONTAINER_PREFIXES.forEach(prefix -> containers.add(prefix + "*"));
        for (NetworkInterface link : Collections.list(NetworkInterface.getNetworkInterfaces())) {
            String name = link.getName();
            if (overlay.contains(name)) {
                continue;
            }
            List<Prefix> own = link.getInterfaceAddresses().stream()
                    .filter(entry -> !entry.getAddress().isLinkLocalAddress())
                    .map(HostInterfaces::subnet)
                    .toList();
            subnets.addAll(own);
            if (InterfaceClassifier.hasHardware(name)) {
                external.add(name);
            } else if (InterfaceClassifier.isDockerNetwork(name)) {
                containers.add(name);
                containerSubnets.addAll(own);
            } else if (InterfaceClassifier.isContainerNetwork(name)) {
                containerSubnets.addAll(own);
            }
        }
        for (Route route : routes()) {
            if (overlay.contains(route.interfaceName()) || route.interfaceName().equals("lo")) {
                continue;
            }
            if (route.destination().length() == 0) {
                external.add(route.interfaceName());
            } else if (route.onLink()
                    && route.destination().length() >= SITE_PREFIX_LENGTH
                    && route.destination().length() < 128) {
                // With DHCPv6, an address is a /128, and only a route reveals its subnet.
                subnets.add(route.destination());
            }
        }
        external.removeIf(name -> !isQuotable(name));
        subnets.removeIf(subnet ->
                TrafficSourceOrDestination.NON_INTERNET_PREFIXES.stream().anyMatch(other -> other.contains(subnet)));
        return new HostInterfaces(external, containers, List.copyOf(containerSubnets), Prefix.outermost(subnets));
    }

    /** Returns whether an interface name can be used in an nftables rule. */
    static boolean isQuotable(String name) {
        return QUOTABLE_NAME.matcher(name).matches();
    }

    static boolean isBridge(String name) {
        return Files.exists(SYSFS.resolve(name).resolve("bridge"));
    }

    /** Returns the names of the VRF devices and of their member interfaces. */
    static Set<String> vrfInterfaces() {
        return Stream.ofNullable(SYSFS.toFile().list())
                .flatMap(Stream::of)
                .filter(name -> isQuotable(name)
                        && (isVrf(SYSFS.resolve(name))
                                || isVrf(SYSFS.resolve(name).resolve("master"))))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static boolean isVrf(Path device) {
        try {
            int flags = Integer.decode(Files.readString(device.resolve("flags")).strip());
            return (flags & VRF_FLAGS) == VRF_FLAGS && !Files.exists(device.resolve("bonding"));
        } catch (IOException e) {
            return false;
        }
    }

    private static Prefix subnet(InterfaceAddress entry) {
        Address address = Address.of(entry.getAddress());
        int length = entry.getNetworkPrefixLength();
        return length > 0 && length <= address.bits() ? Prefix.of(address, length) : address.toPrefix();
    }

    /** Returns the IPv4 default routes and the IPv6 routes. */
    private static List<Route> routes() throws IOException {
        List<Route> routes = new ArrayList<>();
        // Columns: interface, destination, gateway, flags, references, uses, metric, mask.
        for (String[] row : readTable(Path.of("/proc/net/route"))) {
            if (row[7].equals("00000000")) {
                routes.add(new Route(Prefix.parse("0.0.0.0/0"), false, row[0]));
            }
        }
        // Columns: destination, its length, source, its length, gateway, metric, references, uses, flags, interface.
        for (String[] row : readTable(Path.of("/proc/net/ipv6_route"))) {
            Prefix destination = Prefix.of(Address.of(HexFormat.of().parseHex(row[0])), Integer.parseInt(row[1], 16));
            routes.add(new Route(destination, row[4].matches("0+"), row[9]));
        }
        return routes;
    }

    private static List<String[]> readTable(Path file) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
            return lines.limit(MAX_ROUTES)
                    .map(line -> line.split("\\s+", -1))
                    .filter(row -> row.length >= 10)
                    .toList();
        }
    }
}
