package io.wgfabric.api;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The one WireGuard peer that all gateways are to a device. Its facts stand in the files of devices, so no rotation
 * touches them.
 *
 * @param host the name or the address at which devices reach a gateway; an IPv6 address without brackets
 * @param port the UDP port on which every gateway listens for devices
 * @param addresses the addresses in the fabric that all gateways share, at most one of each family; the first one
 *     answers questions for names
 */
public record Gateways(PublicKey key, String host, int port, List<Address> addresses) {
    /** The port after those of the two planes. */
    public static final int DEFAULT_PORT = 51_822;

    /** The name for which the shared addresses are reserved; no node can have it. */
    public static final NodeName NAME = new NodeName("fabric-gateways");

    /** The characters of a host that all clients take; Android refuses a whole file for an underscore. */
    private static final Pattern HOST = Pattern.compile("[a-z0-9][a-z0-9.-]{0,252}|[0-9a-f:]{2,39}");

    /**
     * @throws IllegalArgumentException if host or port could not stand in a file, or two addresses are of one family
     */
    public Gateways {
        Objects.requireNonNull(key);
        addresses = Device.oneOfEachFamily(addresses);
        if (!HOST.matcher(host).matches() || port < 1 || port > 65_535) {
            throw new IllegalArgumentException(
                    "an endpoint is an address or a name of a-z 0-9 - and ., with a port from 1 to 65535");
        }
    }

    /** Returns {@code HOST:PORT}, as a file has it. */
    public String endpoint() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
