package io.wgfabric.api.devices;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The settings shared by all gateways, the nodes through which agentless WireGuard devices connect. Because they are
 * shared, a device sees all gateways as a single WireGuard peer. These values are written into device configuration
 * files, so key rotation does not change them.
 *
 * @param key the shared WireGuard public key
 * @param host the host name or IP address that devices connect to; IPv6 without brackets
 * @param port the UDP port on which every gateway listens for devices
 * @param addresses the shared overlay addresses, at most one per family; each also serves DNS
 */
public record GatewaySettings(PublicKey key, String host, int port, List<Address> addresses) {
    /** The default UDP port on which gateway nodes listen for WireGuard clients that have no agent. */
    public static final int DEFAULT_PORT = 51_822;

    /** A node name that no real node can use. IPAM lists it as the owner of the device gateways' addresses. */
    public static final NodeName RESERVED_NAME = new NodeName("fabric-gateways");

    /** The host syntax that all WireGuard clients accept. Android rejects underscores. */
    private static final Pattern HOST_PATTERN = Pattern.compile("[a-z0-9][a-z0-9.-]{0,252}|[0-9a-f:]{2,39}");

    /**
     * Creates the settings of the nodes that agentless WireGuard clients connect to.
     *
     * @throws IllegalArgumentException if the host or port is invalid, or two addresses are of the same family
     */
    public GatewaySettings {
        Objects.requireNonNull(key);
        if (addresses.stream().map(Address::isV4).distinct().count() < addresses.size()) {
            throw new IllegalArgumentException("the gateways can have at most one IPv4 and one IPv6 address");
        }
        addresses = addresses.stream().sorted().toList();
        if (!HOST_PATTERN.matcher(host).matches()) {
            throw new IllegalArgumentException("host must be an IP address or a lowercase DNS name");
        }
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException("port must be between 1 and 65535, got " + port);
        }
    }

    /** Returns the endpoint as {@code HOST:PORT}, as written in a device's configuration file. */
    public String endpoint() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
