package io.wgfabric.agent;

import io.wgfabric.api.Address;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.netmap.Netmap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the networks that this machine is in, and those that overlap with a cluster's pools. Where they do, one hides
 * the other, and the routing table decides which one.
 */
public final class HostNetworks {
    /** The port of the discard service (RFC 863); nothing is sent there. */
    private static final int DISCARD = 9;

    private HostNetworks() {}

    /**
     * An address of an interface.
     *
     * @param length the length of its network's prefix
     * @param tunnel whether what is sent by it travels inside something else, as with a VPN
     */
    record Attached(String interfaceName, Address address, int length, boolean tunnel) {
        Attached(String interfaceName, Address address, int length) {
            this(interfaceName, address, length, false);
        }

        Prefix network() {
            return Prefix.of(address, length);
        }
    }

    /** A pool, and a network that this machine has besides. */
    public record Overlap(Prefix pool, String interfaceName, Prefix network) {
        /** One line for people. */
        public String text() {
            return "the cluster's pool " + pool + " overlaps with " + network + " on interface " + interfaceName
                    + " of this host";
        }
    }

    /**
     * Returns the overlaps of the pools with the networks of this machine, without those of the fabric's own
     * interfaces. Pure.
     *
     * @param own the names of those interfaces
     */
    static List<Overlap> overlaps(Collection<Prefix> pools, List<Attached> attached, Set<String> own) {
        List<Overlap> found = new ArrayList<>();
        for (Attached each : attached) {
            for (Prefix pool : pools) {
                if (!own.contains(each.interfaceName()) && pool.overlaps(each.network())) {
                    found.add(new Overlap(pool, each.interfaceName(), each.network()));
                }
            }
        }
        return List.copyOf(found);
    }

    /** Returns the first candidate that overlaps with no network that this host is in; the last one if all do. */
    public static Prefix firstFree(List<Prefix> candidates) {
        return firstFree(candidates, attached());
    }

    static Prefix firstFree(List<Prefix> candidates, List<Attached> attached) {
        return candidates.stream()
                .filter(each -> overlaps(List.of(each), attached, Set.of()).isEmpty())
                .findFirst()
                .orElse(candidates.get(candidates.size() - 1));
    }

    /** Returns the networks of the interfaces, without those of the fabric's own. Pure. */
    static Set<Prefix> networks(List<Attached> attached, Set<String> own) {
        return networks(attached.stream(), own);
    }

    /** Returns the networks of the interfaces that are neither tunnels nor the fabric's own. Pure. */
    static Set<Prefix> lines(List<Attached> attached, Set<String> own) {
        return networks(attached.stream().filter(each -> !each.tunnel()), own);
    }

    private static Set<Prefix> networks(Stream<Attached> attached, Set<String> own) {
        return attached.filter(each -> !own.contains(each.interfaceName()))
                .map(Attached::network)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the lines to log when the overlaps have changed. Pure. */
    static List<String> news(List<Overlap> before, List<Overlap> now) {
        List<String> lines = new ArrayList<>();
        for (Overlap each : now) {
            if (!before.contains(each)) {
                lines.add(each.text() + ": nodes or hosts with the same address cannot both be reached");
            }
        }
        for (Overlap each : before) {
            if (!now.contains(each)) {
                lines.add("no longer: " + each.text());
            }
        }
        return lines;
    }

    /**
     * Whether IPv6 is switched off, for one of these interfaces or for new ones.
     *
     * @param settings the folder of the kernel's IPv6 settings, {@code /proc/sys/net/ipv6/conf}
     */
    static boolean lacksIpv6(Path settings, Set<String> names) {
        return !Files.isDirectory(settings)
                || Stream.concat(Stream.of("default"), names.stream()).anyMatch(name -> {
                    try {
                        return Files.readString(settings.resolve(name).resolve("disable_ipv6"))
                                .strip()
                                .equals("1");
                    } catch (IOException e) {
                        return false; // there is no such interface yet
                    }
                });
    }

    /**
     * Returns the other interface by which the kernel sends packets to a node: another VPN may have taken the node's
     * address, or all traffic. No packet is sent.
     *
     * @param own this node's address in the fabric
     * @param other another node's, of the same family
     * @return empty if they go into the fabric, or nowhere
     */
    static Optional<String> strays(Address own, Address other) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(other.toInetAddress(), DISCARD));
            InetAddress local = socket.getLocalAddress();
            boolean strays = !local.isAnyLocalAddress() && !Address.of(local).equals(own);
            return Optional.ofNullable(strays ? NetworkInterface.getByInetAddress(local) : null)
                    .map(NetworkInterface::getName);
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }

    /** Returns one line for people if packets to another node leave by another interface than the fabric's. */
    static Optional<String> strays(Netmap netmap, NodeId self) {
        List<Address> own = netmap.member(self).map(Netmap.Member::addresses).orElse(List.of());
        return netmap.agents().stream()
                .filter(member -> !member.id().equals(self))
                .flatMap(member -> member.addresses().stream())
                .flatMap(other -> own.stream()
                        .filter(address -> address.isV4() == other.isV4())
                        .flatMap(address -> strays(address, other).stream()))
                .findFirst()
                .map(link -> "packets to other nodes leave by " + link
                        + " and not by the fabric: something has a rule of policy routing before the fabric's, see"
                        + " 'ip rule'");
    }

    /**
     * Whether an interface is a tunnel, such as a VPN's: it has no neighbours but the other end, or a program serves
     * it, as with those of layer 2.
     */
    static boolean isTunnel(NetworkInterface link) throws SocketException {
        return link.isPointToPoint() || Files.exists(Path.of("/sys/class/net", link.getName(), "tun_flags"));
    }

    /** The addresses of all interfaces that are up, but for the loopback; none if the system does not tell. */
    static List<Attached> attached() {
        List<Attached> attached = new ArrayList<>();
        try {
            for (NetworkInterface link : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (link.isLoopback() || !link.isUp()) {
                    continue;
                }
                for (InterfaceAddress each : link.getInterfaceAddresses()) {
                    Address address = Address.of(each.getAddress());
                    int told = each.getNetworkPrefixLength();
                    boolean known = told > 0 && told <= address.bits();
                    attached.add(new Attached(link.getName(), address, known ? told : address.bits(), isTunnel(link)));
                }
            }
        } catch (SocketException e) {
            return attached;
        }
        return attached;
    }
}
