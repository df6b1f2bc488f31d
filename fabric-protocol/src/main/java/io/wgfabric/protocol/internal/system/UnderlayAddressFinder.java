package io.wgfabric.protocol.internal.system;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Discovers the underlay addresses at which this host is reachable. */
public final class UnderlayAddressFinder {
    /** The address to which Debian and Ubuntu map a host's own name in {@code /etc/hosts}. */
    private static final Address OWN_NAME_PLACEHOLDER = Address.parse("127.0.1.1");

    private static final int MAX_ADDRESSES_PER_FAMILY = 8;

    private UnderlayAddressFinder() {}

    /**
     * Returns the addresses to advertise, best first. These are the configured address if there is one, or else the
     * source addresses used to reach the managers followed by the host's other global addresses.
     *
     * @param advertise a host name or address, or null
     * @param managers {@code HOST:PORT} of each manager, or of its proxy
     * @param isOverlay matches overlay addresses, which are omitted
     * @throws IOException if the advertised name cannot be resolved
     */
    public static List<Address> discover(
            @Nullable String advertise, List<String> managers, Predicate<Address> isOverlay) throws IOException {
        Collection<Address> addresses = advertise == null ? localAddresses(managers) : resolve(advertise);
        return addresses.stream()
                .filter(isOverlay.negate())
                .limit(ClusterLimits.MAX_ENDPOINTS)
                .toList();
    }

    /** Resolves the host of an endpoint. A placeholder for this host is replaced with the host's global addresses. */
    public static List<Address> resolve(String endpoint) throws UnknownHostException {
        String host = hostOf(endpoint);
        List<Address> resolved = Stream.of(InetAddress.getAllByName(host))
                .map(address -> Address.of(address.getAddress()))
                .distinct()
                .toList();
        boolean isPlaceholder =
                resolved.equals(List.of(OWN_NAME_PLACEHOLDER)) && !host.equals(OWN_NAME_PLACEHOLDER.toString());
        List<Address> own = isPlaceholder ? globalAddresses() : List.of();
        return own.isEmpty() ? resolved : own;
    }

    /** Fails if a host that is to be advertised resolves to an address in an overlay pool. */
    public static void requireOutsidePools(String advertise, List<Prefix> pools) throws IOException {
        Optional<Address> overlay =
                findAddress(advertise, address -> pools.stream().anyMatch(pool -> pool.contains(address)));
        if (overlay.isPresent()) {
            throw new IOException("cannot advertise " + advertise + ": " + overlay.get() + " is an overlay address;"
                    + " pass --advertise an address that other nodes can reach without the overlay");
        }
    }

    /** Returns a matching address of an endpoint's host. Empty if there is none or the host does not resolve. */
    public static Optional<Address> findAddress(String endpoint, Predicate<Address> predicate) {
        try {
            return resolve(endpoint).stream().filter(predicate).findFirst();
        } catch (UnknownHostException e) {
            return Optional.empty();
        }
    }

    private static Set<Address> localAddresses(List<String> managers) {
        Set<Address> addresses = new LinkedHashSet<>();
        for (String manager : managers) {
            route(manager)
                    .map(Route::source)
                    .filter(source -> !source.isLoopbackAddress())
                    .ifPresent(source -> addresses.add(Address.of(source)));
        }
        addresses.addAll(globalAddresses());
        return addresses;
    }

    /** A destination, and the source address that the routing table selects for it. */
    public record Route(InetAddress source, InetAddress destination) {}

    /** Returns the route to the first address of {@code HOST:PORT} that has one. No packet is sent to the host. */
    public static Optional<Route> route(String endpoint) {
        try {
            int port = Integer.parseInt(endpoint.substring(endpoint.lastIndexOf(':') + 1));
            return connectableAddresses(hostOf(endpoint)).stream()
                    .flatMap(address -> route(address, port).stream())
                    .findFirst();
        } catch (UnknownHostException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Like {@link #route(String)}, but never blocks. */
    public static Optional<Route> route(InetAddress destination, int port) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(destination, port));
            InetAddress source = socket.getLocalAddress();
            return source.isAnyLocalAddress() ? Optional.empty() : Optional.of(new Route(source, destination));
        } catch (SocketException e) {
            return Optional.empty();
        }
    }

    /** Resolves a host to the addresses to try in turn. Each family is limited separately, so that both are tried. */
    public static List<InetAddress> connectableAddresses(String host) throws UnknownHostException {
        List<InetAddress> addresses = new ArrayList<>();
        for (InetAddress address : InetAddress.getAllByName(host)) {
            if (addresses.stream().filter(address.getClass()::isInstance).count() < MAX_ADDRESSES_PER_FAMILY
                    && !addresses.contains(address)) {
                addresses.add(address);
            }
        }
        return addresses;
    }

    /** Returns the host of {@code HOST}, {@code HOST:PORT} or {@code [ADDRESS]:PORT}. */
    public static String hostOf(String hostAndPort) {
        int bracket = hostAndPort.indexOf(']');
        if (hostAndPort.startsWith("[") && bracket > 0) {
            return hostAndPort.substring(1, bracket);
        }
        int colon = hostAndPort.lastIndexOf(':');
        boolean hasPort = colon > 0 && hostAndPort.indexOf(':') == colon;
        return hasPort ? hostAndPort.substring(0, colon) : hostAndPort;
    }

    /** Returns the global addresses of the interfaces that are up, except tunnels and container networks. */
    private static List<Address> globalAddresses() {
        List<Address> addresses = new ArrayList<>();
        try {
            for (NetworkInterface link : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (!link.isUp()
                        || link.isLoopback()
                        || isTunnel(link)
                        || InterfaceClassifier.isContainerNetwork(link.getName())) {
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

    /** Returns whether a network interface is a tunnel. That means point-to-point, or TUN/TAP as in layer 2 VPNs. */
    public static boolean isTunnel(NetworkInterface link) throws SocketException {
        return link.isPointToPoint() || Files.exists(Path.of("/sys/class/net", link.getName(), "tun_flags"));
    }
}
