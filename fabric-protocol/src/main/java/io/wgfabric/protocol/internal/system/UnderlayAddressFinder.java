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
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Discovers the underlay addresses at which this host is reachable. */
public final class UnderlayAddressFinder {
    /** The address to which Debian and Ubuntu map a host's own name in {@code /etc/hosts}. */
    private static final Address OWN_NAME_PLACEHOLDER = Address.parse("127.0.1.1");

    private static final int MAX_ADDRESSES_PER_FAMILY = 8;

    /** The port of the discard service (RFC 863). No packet is sent to it. */
    private static final int DISCARD_PORT = 9;

    private UnderlayAddressFinder() {}

    /**
     * Returns the addresses to advertise, best first. These are the configured address if there is one, or else the
     * source addresses used to reach the managers followed by the host's other global addresses. Those include a
     * temporary address only while the host sends from it, which a peer must know to open its own firewall.
     *
     * @param advertise a host name or address, or null
     * @param managers {@code HOST:PORT} of each manager, or of its proxy
     * @param isOverlay matches overlay addresses, which are omitted
     * @throws IOException if the advertised name cannot be resolved
     */
    public static List<Address> discover(
            @Nullable String advertise, List<String> managers, Predicate<Address> isOverlay) throws IOException {
        if (advertise != null) {
            return limit(resolve(advertise).stream().filter(isOverlay.negate()).toList());
        }
        List<Address> sources = managers.stream()
                .flatMap(manager -> route(manager).stream())
                .map(route -> Address.of(route.source()))
                .filter(source -> !source.isLoopback() && !isOverlay.test(source))
                .toList();
        List<HostAddress> others = HostAddress.list().stream()
                .filter(own -> !own.tunnel() && !own.deprecated() && !isOverlay.test(own.address()))
                .filter(own -> !own.temporary() || isSourceInItsSubnet(own.address()))
                .toList();
        return select(sources, others);
    }

    /** Returns the addresses that fit a node's endpoints, in their order. Each family gets an equal share. */
    public static List<Address> limit(List<Address> addresses) {
        return retainFirst(addresses, interleave(addresses, Address::isV4));
    }

    /**
     * Returns the addresses that fit a node's endpoints, in their order. The sources come first. The families share the
     * remaining places equally, as do the interfaces within a family.
     */
    static List<Address> select(List<Address> sources, List<HostAddress> others) {
        List<HostAddress> ranked = interleave(
                interleave(
                        others,
                        own -> List.of(own.interfaceName(), own.address().isV4())),
                own -> own.address().isV4());
        return retainFirst(concat(sources, others), concat(sources, ranked));
    }

    private static List<Address> concat(List<Address> first, List<HostAddress> second) {
        return Stream.concat(first.stream(), second.stream().map(HostAddress::address))
                .toList();
    }

    private static List<Address> retainFirst(List<Address> addresses, List<Address> ranked) {
        List<Address> retained =
                ranked.stream().distinct().limit(ClusterLimits.MAX_ENDPOINTS).toList();
        return addresses.stream().filter(retained::contains).distinct().toList();
    }

    /** Returns the first item of each group, then the second of each, and so on. */
    private static <T> List<T> interleave(List<T> items, Function<T, Object> group) {
        Map<Object, Integer> counts = new HashMap<>();
        Map<Integer, List<T>> rounds = new TreeMap<>();
        for (T item : items) {
            int round = counts.merge(group.apply(item), 1, Integer::sum);
            rounds.computeIfAbsent(round, key -> new ArrayList<>()).add(item);
        }
        return rounds.values().stream().flatMap(List::stream).toList();
    }

    private static boolean isSourceInItsSubnet(Address own) {
        byte[] neighbor = own.bytes();
        neighbor[neighbor.length - 1] ^= 1;
        return route(Address.of(neighbor).toInetAddress(), DISCARD_PORT)
                .filter(route -> Address.of(route.source()).equals(own))
                .isPresent();
    }

    /**
     * Returns the lasting address at which other hosts are most likely to reach this one. That is the source address of
     * the default route, or the stable address in its subnet if it is temporary. Without a default route, it is the
     * first stable address, preferably IPv4.
     */
    public static Optional<Address> defaultAddress() {
        // These addresses are reserved for documentation (RFC 5737, RFC 3849), so only a default route leads to them.
        Stream<Address> sources = Stream.of("192.0.2.1:9", "[2001:db8::1]:9")
                .flatMap(endpoint -> route(endpoint).stream())
                .map(Route::source)
                .filter(source -> !source.isLoopbackAddress() && !source.isLinkLocalAddress())
                .map(source -> stableAddressFor(Address.of(source)));
        return sources.findFirst()
                .or(() -> stableAddresses().stream().min(Comparator.comparing(address -> !address.isV4())));
    }

    private static Address stableAddressFor(Address source) {
        return HostAddress.list().stream()
                .filter(own -> own.address().equals(source))
                .flatMap(own -> stableAddresses().stream().filter(own.range()::contains))
                .findFirst()
                .orElse(source);
    }

    /** Resolves the host of an endpoint. A placeholder for this host is replaced with the host's stable addresses. */
    public static List<Address> resolve(String endpoint) throws UnknownHostException {
        String host = hostOf(endpoint);
        List<Address> resolved = Stream.of(InetAddress.getAllByName(host))
                .map(address -> Address.of(address.getAddress()))
                .distinct()
                .toList();
        boolean isPlaceholder =
                resolved.equals(List.of(OWN_NAME_PLACEHOLDER)) && !host.equals(OWN_NAME_PLACEHOLDER.toString());
        List<Address> own = isPlaceholder ? stableAddresses() : List.of();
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

    private static List<Address> stableAddresses() {
        return HostAddress.list().stream()
                .filter(own -> own.isStable() && !own.tunnel())
                .map(HostAddress::address)
                .toList();
    }

    /** Returns whether a network interface is a tunnel. That means point-to-point, or TUN/TAP as in layer 2 VPNs. */
    public static boolean isTunnel(NetworkInterface link) throws SocketException {
        return link.isPointToPoint() || Files.exists(Path.of("/sys/class/net", link.getName(), "tun_flags"));
    }
}
