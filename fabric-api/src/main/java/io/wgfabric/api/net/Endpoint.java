package io.wgfabric.api.net;

import java.net.InetSocketAddress;

/** The IP address and UDP or TCP port (1 to 65535) of a socket outside the overlay network. Immutable. */
public record Endpoint(Address address, int port) implements Comparable<Endpoint> {
    private static final String INVALID_FORMAT = "invalid endpoint: expected ADDRESS:PORT, or [ADDRESS]:PORT for IPv6";

    public Endpoint {
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException("port must be between 1 and 65535, got " + port);
        }
    }

    /**
     * Parses an endpoint such as {@code 192.0.2.1:51820} or {@code [2001:db8::1]:51820}.
     *
     * @throws IllegalArgumentException if the text is malformed or the port is out of range
     */
    public static Endpoint parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 1) {
            throw new IllegalArgumentException(INVALID_FORMAT);
        }
        String host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw new IllegalArgumentException(INVALID_FORMAT);
        }
        try {
            return new Endpoint(Address.parse(host), Integer.parseInt(text.substring(colon + 1)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(INVALID_FORMAT, e);
        }
    }

    /** Returns the endpoint of a resolved socket address. */
    public static Endpoint of(InetSocketAddress address) {
        return new Endpoint(Address.of(address.getAddress()), address.getPort());
    }

    public InetSocketAddress toSocketAddress() {
        return new InetSocketAddress(address.toInetAddress(), port);
    }

    @Override
    public int compareTo(Endpoint other) {
        int byAddress = address.compareTo(other.address);
        return byAddress != 0 ? byAddress : Integer.compare(port, other.port);
    }

    @Override
    public String toString() {
        return (address.isV4() ? address.toString() : "[" + address + "]") + ":" + port;
    }
}
