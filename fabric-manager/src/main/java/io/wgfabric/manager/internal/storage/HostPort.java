package io.wgfabric.manager.internal.storage;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** A host and port, parsed from {@code HOST}, {@code HOST:PORT}, {@code ADDRESS} or {@code [ADDRESS]:PORT}. */
public record HostPort(String host, int port) {

    public static HostPort parse(String text, int defaultPort) {
        int colon = text.lastIndexOf(':');
        boolean bareV6 = colon >= 0 && text.indexOf(':') != colon && !text.startsWith("[");
        boolean hasPort = colon >= 0 && !bareV6 && !text.endsWith("]");
        String host = hasPort ? text.substring(0, colon) : text;
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        try {
            int port = hasPort ? Integer.parseInt(text.substring(colon + 1)) : defaultPort;
            if (!host.isEmpty() && host.length() <= 253 && port > 0 && port <= 65_535) {
                return new HostPort(host, port);
            }
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("invalid address '" + text + "': expected HOST or HOST:PORT", e);
        }
        throw new IllegalArgumentException("invalid address '" + text + "': expected HOST or HOST:PORT");
    }

    public InetSocketAddress resolve() {
        return new InetSocketAddress(host, port);
    }

    public static List<Address> resolveAll(String host) throws IOException {
        try {
            return UnderlayAddressFinder.resolve(host).stream()
                    .limit(ClusterLimits.MAX_ENDPOINTS)
                    .toList();
        } catch (UnknownHostException e) {
            throw new IOException("cannot resolve host '" + host + "'; pass an IP address to --advertise", e);
        }
    }

    /**
     * Returns the local address that other hosts are most likely to reach. That is the source address of the default
     * route, or else the first address of an interface that is up, or else loopback.
     */
    public static String detectLocalAddress() {
        // These addresses are reserved for documentation (RFC 5737, RFC 3849), so only a default route leads to them.
        return Stream.of("192.0.2.1:9", "[2001:db8::1]:9")
                .flatMap(endpoint -> UnderlayAddressFinder.route(endpoint).stream())
                .map(UnderlayAddressFinder.Route::source)
                .filter(source -> !source.isLoopbackAddress() && !source.isLinkLocalAddress())
                .map(source -> Address.of(source).toString())
                .findFirst()
                .orElseGet(HostPort::firstInterfaceAddress);
    }

    private static String firstInterfaceAddress() {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(HostPort::isUp)
                    .flatMap(networkInterface -> Collections.list(networkInterface.getInetAddresses()).stream())
                    .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                    .sorted((a, b) -> Boolean.compare(a instanceof Inet6Address, b instanceof Inet6Address))
                    .map(address -> Address.of(address).toString())
                    .findFirst()
                    .orElse("127.0.0.1");
        } catch (SocketException e) {
            return "127.0.0.1";
        }
    }

    private static boolean isUp(NetworkInterface networkInterface) {
        try {
            return networkInterface.isUp() && !networkInterface.isPointToPoint() && !networkInterface.isLoopback();
        } catch (SocketException e) {
            return false;
        }
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
