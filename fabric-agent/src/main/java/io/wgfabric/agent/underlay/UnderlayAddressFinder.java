package io.wgfabric.agent.underlay;

import io.wgfabric.api.common.ClusterLimits;
import io.wgfabric.api.net.Address;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Discovers the underlay addresses at which this host is reachable. */
public final class UnderlayAddressFinder {
    private UnderlayAddressFinder() {}

    /**
     * Returns the addresses to advertise, best first. These are the configured address if there is one, or else the
     * source addresses used to reach the managers followed by the host's other global addresses.
     *
     * @param advertise a host name or address, or null
     * @param managers {@code HOST:PORT} of each manager
     * @throws IOException if the advertised name cannot be resolved
     */
    public static List<Address> discover(@Nullable String advertise, List<String> managers) throws IOException {
        Set<Address> addresses = new LinkedHashSet<>();
        if (advertise != null) {
            for (InetAddress address : InetAddress.getAllByName(hostOf(advertise))) {
                addresses.add(Address.of(address));
            }
            return addresses.stream().limit(ClusterLimits.MAX_ENDPOINTS).toList();
        }
        for (String manager : managers) {
            Address source = sourceAddressFor(manager);
            if (source != null) {
                addresses.add(source);
            }
        }
        addresses.addAll(globalAddresses());
        return addresses.stream().limit(ClusterLimits.MAX_ENDPOINTS).toList();
    }

    /** Returns the source address that the routing table selects for a manager. No packet is sent. */
    private static @Nullable Address sourceAddressFor(String manager) {
        int colon = manager.lastIndexOf(':');
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(hostOf(manager), Integer.parseInt(manager.substring(colon + 1))));
            InetAddress local = socket.getLocalAddress();
            return local.isAnyLocalAddress() || local.isLoopbackAddress() ? null : Address.of(local);
        } catch (SocketException | IllegalArgumentException e) {
            return null;
        }
    }

    private static String hostOf(String hostAndPort) {
        int bracket = hostAndPort.indexOf(']');
        if (hostAndPort.startsWith("[") && bracket > 0) {
            return hostAndPort.substring(1, bracket);
        }
        int colon = hostAndPort.lastIndexOf(':');
        boolean hasPort = colon > 0 && hostAndPort.indexOf(':') == colon;
        return hasPort ? hostAndPort.substring(0, colon) : hostAndPort;
    }

    /** Returns the global addresses of all non-tunnel interfaces that are up. */
    private static List<Address> globalAddresses() {
        List<Address> addresses = new ArrayList<>();
        try {
            for (NetworkInterface link : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (!link.isUp() || link.isLoopback() || LocalSubnets.isTunnel(link)) {
                    continue;
                }
                for (InetAddress address : Collections.list(link.getInetAddresses())) {
                    if (!address.isLinkLocalAddress() && !address.isMulticastAddress()) {
                        addresses.add(Address.of(address));
                    }
                }
            }
        } catch (SocketException e) {
            // Return the addresses found so far.
        }
        return addresses;
    }
}
