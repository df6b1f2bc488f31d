package io.wgfabric.manager.internal.devices;

import static io.wgfabric.protocol.internal.peering.FixedTunnel.KEEPALIVE_SECONDS;
import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.join;
import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.line;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceConfig;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Renders the WireGuard configuration files of a device (a client that runs no agent). See the runbook for client
 * restrictions. Immutable.
 */
public final class WireGuardClientConfigWriter {
    /**
     * The tunnel MTU in generated client configurations. This is the IPv6 minimum, which fits through mobile networks
     * and other tunnels.
     */
    private static final int MTU = 1280;

    /** The maximum length of a tunnel name. It leaves four of an interface name's 15 characters for a suffix. */
    private static final int MAX_NAME_LENGTH = 11;

    private static final Pattern RESERVED_NAME =
            Pattern.compile("[0-9].*|con|prn|aux|nul|(com|lpt)[0-9]|all|default|lo", Pattern.CASE_INSENSITIVE);

    /**
     * Unrouted addresses for a full tunnel that lacks an address family, whose traffic NetworkManager would otherwise
     * send around the tunnel. The first is the IPv4 dummy address of RFC 7600.
     */
    private static final List<Address> PLACEHOLDERS =
            List.of(Address.parse("192.0.0.8"), Address.parse("fd77:6766:6162::1"));

    /**
     * The routing table number for sending all traffic through the tunnel. As in wg-quick, it is also the firewall
     * mark.
     */
    private static final int ROUTING_TABLE = 51_820;

    /** The target platform, which determines the configuration file format. */
    public enum Platform {
        /** The standard WireGuard format, read by the official apps, wg-quick and NetworkManager. */
        ANY,
        NETWORKD,
        OPENWRT
    }

    private final DeviceConfig config;
    private final GatewaySettings gateways;
    private final @Nullable String privateKey;
    private final @Nullable String presharedKey;

    /**
     * Creates a configuration writer for one device. {@code key} is null if the device generated its own private key.
     */
    public WireGuardClientConfigWriter(DeviceConfig config, @Nullable PrivateKey key) {
        this.config = config;
        gateways = config.gateways();
        Bytes preshared = config.presharedKey();
        privateKey = key == null ? null : Base64.getEncoder().encodeToString(key.secretBytes());
        presharedKey = preshared == null ? null : Base64.getEncoder().encodeToString(preshared.toArray());
    }

    /** Returns a device's tunnel name, which is valid in all WireGuard clients. It also names the file. */
    public static String tunnelName(NodeName device) {
        String name = RESERVED_NAME.matcher(device.text()).matches() ? "wg-" + device : device.text();
        return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
    }

    /** Returns whether the official WireGuard clients accept this file name. */
    public static boolean isValidFileName(String fileName) {
        return fileName.matches("[\\w=+-][\\w=+.-]{0,14}\\.conf")
                && !RESERVED_NAME.matcher(fileName.replace(".conf", "")).matches();
    }

    public static List<String> extensions(Platform platform) {
        return switch (platform) {
            case ANY -> List.of(".conf");
            case NETWORKD -> List.of(".netdev", ".network");
            case OPENWRT -> List.of(".uci");
        };
    }

    /** Returns the contents of a platform's configuration files, in the order of {@link #extensions}. */
    public List<String> render(Platform platform) {
        return switch (platform) {
            case ANY -> List.of(conf());
            case NETWORKD -> List.of(netdev(), network());
            case OPENWRT -> List.of(uci());
        };
    }

    /** Returns a wg-quick(8) configuration that uses only settings that the mobile apps also support. */
    public String conf() {
        return "[Interface]\n" + keyLine("PrivateKey = ")
                + line("Address = ", join(addresses()))
                + dnsSettings()
                + line("MTU = ", MTU) + "\n[Peer]\n" + peerSettings();
    }

    /**
     * The search domain has a line of its own, because wireproxy reads only the first and accepts only addresses there.
     * A full tunnel has none, or NetworkManager would resolve all other domains on the local network.
     */
    private String dnsSettings() {
        return line("DNS = ", nameServer())
                + line("DNS = ", isFullTunnel() || config.ipv4Only() ? null : config.domain());
    }

    private String peerSettings() {
        return WireGuardConfigSyntax.peerSettings(
                gateways.key(), presharedKey, config.allowedIps(), gateways.endpoint(), KEEPALIVE_SECONDS);
    }

    private String netdev() {
        return "[NetDev]\nKind = wireguard\n" + line("Name = ", tunnelName(config.name())) + line("MTUBytes = ", MTU)
                + "\n[WireGuard]\n" + keyLine("PrivateKey = ")
                + line("RouteTable = ", isFullTunnel() ? ROUTING_TABLE : "main")
                + line("FirewallMark = ", isFullTunnel() ? ROUTING_TABLE : null)
                + "\n[WireGuardPeer]\n" + peerSettings();
    }

    private String network() {
        String rules = """

                [RoutingPolicyRule]
                Family = both
                SuppressPrefixLength = 0
                Priority = 32764

                [RoutingPolicyRule]
                Family = both
                FirewallMark = %1$s
                InvertRule = yes
                Table = %1$s
                Priority = 32765
                """.formatted(ROUTING_TABLE);
        return "[Match]\n" + line("Name = ", tunnelName(config.name())) + "\n[Network]\n"
                + lines("Address = ", addresses()) + line("DNS = ", nameServer())
                + line("Domains = ", config.domain() + (isFullTunnel() ? " ~." : "")) + (isFullTunnel() ? rules : "");
    }

    /** Returns sections for OpenWrt's /etc/config/network. Section names must not contain hyphens. */
    private String uci() {
        String name = tunnelName(config.name()).replace('-', '_');
        return line("config interface ", name) + "\toption proto wireguard\n" + keyLine("\toption private_key ")
                + line("\toption mtu ", MTU) + lines("\tlist addresses ", addresses())
                + line("\nconfig wireguard_", name) + line("\toption public_key ", gateways.key())
                + line("\toption preshared_key ", presharedKey)
                + line("\toption endpoint_host ", gateways.host()) + line("\toption endpoint_port ", gateways.port())
                + line("\toption persistent_keepalive ", KEEPALIVE_SECONDS)
                + "\toption route_allowed_ips 1\n" + lines("\tlist allowed_ips ", config.allowedIps());
    }

    private boolean isFullTunnel() {
        return config.allowedIps().stream().anyMatch(network -> network.length() == 0);
    }

    private Address nameServer() {
        return gateways.addresses().get(0);
    }

    private List<Prefix> addresses() {
        Stream<Address> placeholders = PLACEHOLDERS.stream()
                .filter(address -> config.allowedIps().contains(Prefix.of(address, 0)))
                .filter(address -> config.addresses().stream().noneMatch(own -> own.isV4() == address.isV4()));
        return Stream.concat(config.addresses().stream(), placeholders)
                .map(Address::toPrefix)
                .toList();
    }

    private String keyLine(String prefix) {
        return privateKey == null ? line("# " + prefix, "<the device's private key>") : line(prefix, privateKey);
    }

    private static String lines(String prefix, List<Prefix> values) {
        return values.stream().map(value -> line(prefix, value)).collect(Collectors.joining());
    }
}
