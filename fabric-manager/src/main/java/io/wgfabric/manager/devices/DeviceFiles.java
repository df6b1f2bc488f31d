package io.wgfabric.manager.devices;

import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.wire.DeviceMessages.DeviceConfig;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes the configuration of a device. docs/DEVICES.md says which program refuses what. Immutable. */
public final class DeviceFiles {
    /** The smallest MTU of IPv6, which passes mobile networks and other tunnels. */
    private static final int MTU = 1280;

    /** The pause between keepalives, by which a device behind a NAT can be reached. */
    private static final int KEEPALIVE_SECONDS = 25;

    /** An interface's name has 15 characters; four are left to tell a second file apart. */
    private static final int NAME_LENGTH = 11;

    private static final Pattern UNUSABLE_NAME =
            Pattern.compile("[0-9].*|con|prn|aux|nul|(com|lpt)[0-9]|all|default|lo");

    /** A unique local address that nobody routes. Without one, NetworkManager lets IPv6 go past a full tunnel. */
    private static final Address NO_IPV6 = Address.parse("fd77:6766:6162::1");

    /** The routing table and the mark of a full tunnel, as wg-quick has them. */
    private static final int TABLE = 51_820;

    /** The programs that need files of different forms. */
    public enum Platform {
        /** The official apps, wg-quick and NetworkManager. */
        ANY,
        NETWORKD,
        OPENWRT
    }

    private final DeviceConfig config;
    private final GatewaySettings gateways;
    private final @Nullable String privateKey;
    private final @Nullable String presharedKey;

    /** @param key null if the device has made its own */
    public DeviceFiles(DeviceConfig config, @Nullable PrivateKey key) {
        this.config = config;
        gateways = config.gateways();
        Bytes preshared = config.presharedKey();
        privateKey = key == null ? null : Base64.getEncoder().encodeToString(key.secretBytes());
        presharedKey = preshared == null ? null : Base64.getEncoder().encodeToString(preshared.toArray());
    }

    /** Returns a name for a device's tunnel and its file that every program takes. */
    public static String tunnelName(NodeName device) {
        String name = UNUSABLE_NAME.matcher(device.text()).matches() ? "wg-" + device : device.text();
        return name.substring(0, Math.min(name.length(), NAME_LENGTH));
    }

    /** Whether the official programs take a file of this name. */
    public static boolean isUsable(String fileName) {
        return fileName.matches("[\\w=+-][\\w=+.-]{0,14}\\.conf")
                && !UNUSABLE_NAME.matcher(fileName.replace(".conf", "")).matches();
    }

    /** Returns the endings of a platform's files. */
    public static List<String> endings(Platform platform) {
        return switch (platform) {
            case ANY -> List.of(".conf");
            case NETWORKD -> List.of(".netdev", ".network");
            case OPENWRT -> List.of(".uci");
        };
    }

    /** Returns the texts of a platform's files, in the order of their {@link #endings}. */
    public List<String> texts(Platform platform) {
        return switch (platform) {
            case ANY -> List.of(conf());
            case NETWORKD -> List.of(netdev(), network());
            case OPENWRT -> List.of(uci());
        };
    }

    /** Returns the file of wg-quick(8), with only those keys that phones take too. */
    public String conf() {
        return "[Interface]\n" + keyLine("PrivateKey = ")
                + line("Address = ", joined(addresses()))
                + line("DNS = ", nameServer() + ", " + config.domain())
                + line("MTU = ", MTU) + "\n[Peer]\n" + peer();
    }

    private String peer() {
        return line("PublicKey = ", gateways.key())
                + line("PresharedKey = ", presharedKey)
                + line("AllowedIPs = ", joined(config.allowedIps()))
                + line("Endpoint = ", gateways.endpoint())
                + line("PersistentKeepalive = ", KEEPALIVE_SECONDS);
    }

    private String netdev() {
        return "[NetDev]\nKind = wireguard\n" + line("Name = ", tunnelName(config.name())) + line("MTUBytes = ", MTU)
                + "\n[WireGuard]\n" + keyLine("PrivateKey = ") + line("RouteTable = ", isFull() ? TABLE : "main")
                + line("FirewallMark = ", isFull() ? TABLE : null)
                + "\n[WireGuardPeer]\n" + peer();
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
                """.formatted(TABLE);
        return "[Match]\n" + line("Name = ", tunnelName(config.name())) + "\n[Network]\n"
                + lines("Address = ", addresses()) + line("DNS = ", nameServer())
                + line("Domains = ", config.domain() + (isFull() ? " ~." : "")) + (isFull() ? rules : "");
    }

    /** Returns sections for OpenWrt's /etc/config/network. Their names may have no hyphen. */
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

    private boolean isFull() {
        return config.allowedIps().stream().anyMatch(network -> network.length() == 0);
    }

    private Address nameServer() {
        return gateways.addresses().get(0);
    }

    private List<Prefix> addresses() {
        boolean lacking = isFull() && config.addresses().stream().allMatch(Address::isV4);
        return Stream.concat(config.addresses().stream(), Stream.ofNullable(lacking ? NO_IPV6 : null))
                .map(Address::toPrefix)
                .toList();
    }

    private String keyLine(String start) {
        return privateKey == null ? line("# " + start, "the device's own key") : line(start, privateKey);
    }

    /** Returns a line, or none without a value: programs refuse a key that has none. */
    private static String line(String start, @Nullable Object value) {
        return value == null ? "" : start + value + "\n";
    }

    private static String lines(String start, List<Prefix> values) {
        return values.stream().map(value -> line(start, value)).collect(Collectors.joining());
    }

    private static String joined(List<Prefix> values) {
        return values.stream().map(Prefix::toString).collect(Collectors.joining(", "));
    }
}
