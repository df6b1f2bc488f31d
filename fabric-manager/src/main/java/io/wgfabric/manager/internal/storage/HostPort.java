package io.wgfabric.manager.internal.storage;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;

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
            return UnderlayAddressFinder.limit(UnderlayAddressFinder.resolve(host));
        } catch (UnknownHostException e) {
            throw new IOException("cannot resolve host '" + host + "'; pass an IP address to --advertise", e);
        }
    }

    /** Returns {@link UnderlayAddressFinder#defaultAddress}, or loopback if there is none. */
    public static String detectLocalAddress() {
        return UnderlayAddressFinder.defaultAddress().map(Address::toString).orElse("127.0.0.1");
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
