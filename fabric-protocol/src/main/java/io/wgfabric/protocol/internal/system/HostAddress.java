package io.wgfabric.protocol.internal.system;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * An address at which this host can receive packets. Only Linux reveals the state of an IPv6 address; elsewhere, every
 * address counts as stable.
 *
 * @param tunnel whether the interface belongs to a VPN
 * @param temporary whether it is a privacy address, which the host replaces about once a day (RFC 8981)
 * @param deprecated whether the host keeps it only for open connections (RFC 4862 section 5.5.4)
 */
public record HostAddress(
        String interfaceName, Address address, boolean tunnel, boolean temporary, boolean deprecated) {
    private static final Path PROC_IF_INET6 = Path.of("/proc/net/if_inet6");

    // The IFA_F_* flags of linux/if_addr.h. An address that has failed duplicate address detection stays tentative.
    private static final int TEMPORARY = 0x01;
    private static final int OPTIMISTIC = 0x04;
    private static final int DEPRECATED = 0x20;
    private static final int TENTATIVE = 0x40;

    private static final int SLAAC_PREFIX_LENGTH = 64;

    /** Returns whether the host has no plan to give up this address. */
    public boolean isStable() {
        return !temporary && !deprecated;
    }

    /** Returns the range in which the host replaces a temporary address. For any other address, that is the address. */
    public Prefix range() {
        return temporary ? Prefix.of(address, SLAAC_PREFIX_LENGTH) : address.toPrefix();
    }

    /**
     * Lists the addresses of the interfaces that are up, except loopback and container networks. Omits link-local
     * addresses, and those that have not passed duplicate address detection. The list is incomplete if an interface
     * cannot be read.
     */
    public static List<HostAddress> list() {
        List<HostAddress> addresses = new ArrayList<>();
        try {
            List<NetworkInterface> links = Collections.list(NetworkInterface.getNetworkInterfaces());
            Map<Key, Integer> ipv6Flags = readIpv6Flags();
            for (NetworkInterface link : links) {
                String name = link.getName();
                if (!link.isUp() || link.isLoopback() || InterfaceClassifier.isContainerNetwork(name)) {
                    continue;
                }
                boolean tunnel = UnderlayAddressFinder.isTunnel(link);
                for (InetAddress entry : Collections.list(link.getInetAddresses())) {
                    Address address = Address.of(entry);
                    int flags = ipv6Flags.getOrDefault(new Key(link.getIndex(), address), 0);
                    if (!entry.isLinkLocalAddress()
                            && !entry.isMulticastAddress()
                            && (flags & (TENTATIVE | OPTIMISTIC)) != TENTATIVE) {
                        addresses.add(new HostAddress(
                                name, address, tunnel, (flags & TEMPORARY) != 0, (flags & DEPRECATED) != 0));
                    }
                }
            }
        } catch (SocketException e) {
            // Return the addresses found so far.
        }
        return addresses;
    }

    private record Key(int interfaceIndex, Address address) {}

    private static Map<Key, Integer> readIpv6Flags() {
        Map<Key, Integer> flags = new HashMap<>();
        try {
            // Columns: address, interface index, prefix length, scope, flags, interface name.
            for (String line : Files.readAllLines(PROC_IF_INET6, StandardCharsets.ISO_8859_1)) {
                String[] row = line.split(" ", -1);
                Address address = Address.of(HexFormat.of().parseHex(row[0]));
                flags.put(new Key(Integer.parseInt(row[1], 16), address), Integer.parseInt(row[4], 16));
            }
        } catch (IOException e) {
            // The host has no IPv6, or does not run Linux.
        }
        return flags;
    }
}
