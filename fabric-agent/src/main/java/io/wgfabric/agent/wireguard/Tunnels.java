package io.wgfabric.agent.wireguard;

import io.wgfabric.api.PublicKey;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** Opens the tunnel that this system can have: the kernel's WireGuard where there is one, else userspace. */
public final class Tunnels {
    private static final Path TUN = Path.of("/dev/net/tun");
    private static final Path MODULE = Path.of("/sys/module/wireguard");

    private static final Path ADDRESSES_6 = Path.of("/proc/net/if_inet6");

    /**
     * The program that a host with IPv6 or with a second address prefers, if it is installed. Newer versions of
     * wireguard-go are faster, but send to a wrong IPv6 address once they have sent to one of IPv4, and answer from
     * another address than the one that was asked (docs/DATAPLANE.md).
     */
    public static final String OF_2022 = "wireguard-go-2022";

    private Tunnels() {}

    /**
     * Opens the tunnel of this node without changing anything. Blocking, as {@link Tunnel}.
     *
     * @param interfaceName the interface of plane 0, at most 15 characters; plane 1 has the number at its end raised by
     *     one
     * @param ownKeys the public keys of all private keys that this node ever configured: an existing interface with
     *     another key belongs to someone else and is refused. So a key is stored before it is first applied.
     * @throws TunnelException if this system or the rights of this process do not allow a tunnel
     */
    public static Tunnel open(String interfaceName, Set<PublicKey> ownKeys) {
        return open(interfaceName, ownKeys, List.of());
    }

    /**
     * Finds out whether a node that is about to join could have its interfaces, and makes none.
     *
     * @throws TunnelException if not; the message says what to do
     */
    public static void requireRoom(String interfaceName) {
        if (open(interfaceName, Set.of()) instanceof LinkTunnel tunnel) {
            tunnel.requireCreatable();
        }
    }

    /**
     * The programs and devices for a tunnel, as far as this system has them.
     *
     * @param ip whether the program of iproute2 is there
     * @param wg whether the program of wireguard-tools is there
     * @param kernel whether the kernel does WireGuard, as far as this process may find out
     * @param implementation the program that does it otherwise
     * @param userspace whether that program is there
     * @param version that program's version, such as {@code v0.0.20230223}; empty if it tells none
     * @param tun whether the device is there that such a program needs
     * @param ipv6 whether this host has an address of IPv6 below the fabric
     * @param secondary whether one of its interfaces has a second address of IPv4, such as a floating one
     */
    public record Means(
            boolean ip,
            boolean wg,
            boolean kernel,
            String implementation,
            boolean userspace,
            String version,
            boolean tun,
            boolean ipv6,
            boolean secondary) {}

    /**
     * Finds out what this system has for a tunnel, for a node with this interface or one that might have it. Blocking,
     * as {@link Tunnel}.
     */
    public static Means means(String interfaceName) {
        return means(interfaceName, implementation(interfaceName));
    }

    static Means means(String interfaceName, String implementation) {
        boolean ip = Commands.locate("ip") != null;
        boolean userspace = Commands.locate(implementation) != null;
        return new Means(
                ip,
                Commands.locate("wg") != null,
                ip && hasKernel(InterfaceNames.of(interfaceName), new IpLinks(new Commands(List.of()))),
                implementation,
                userspace,
                userspace
                        ? UserspaceTunnel.version(new Commands(List.of()), implementation)
                                .strip()
                        : "",
                Files.exists(TUN),
                hasIpv6(interfaceName),
                hasSecondary(interfaceName));
    }

    private static boolean hasKernel(InterfaceNames names, IpLinks links) {
        try {
            return links.isKernelWireGuard(names.main()) || canMakeKernelLink(names, links);
        } catch (TunnelException e) {
            // Without the right to try, a module that is loaded is all that is known.
            return Files.exists(MODULE);
        }
    }

    /** The names of the interfaces of both planes. */
    public static Set<String> interfaceNames(String interfaceName) {
        InterfaceNames names = InterfaceNames.of(interfaceName);
        return Set.of(names.main(), names.spare());
    }

    /** Returns the name of the interface for devices, which a node has while it is a gateway. */
    public static String deviceInterface(String interfaceName) {
        // The name of a second plane has to fit too, though this tunnel never has one.
        return interfaceName.substring(0, Math.min(interfaceName.length(), 13)) + "d";
    }

    /** Returns the names of all interfaces that a node may have: both planes, and the one for devices. */
    public static Set<String> allInterfaces(String interfaceName) {
        Set<String> names = new TreeSet<>(interfaceNames(interfaceName));
        names.add(deviceInterface(interfaceName));
        return names;
    }

    /**
     * Opens the tunnel for devices as {@link #open(String, Set)} does. Devices know one address of their gateway, which
     * may float to this host at any time.
     *
     * @param interfaceName the interface of the node's main plane
     */
    public static Tunnel openForDevices(String interfaceName, Set<PublicKey> ownKeys) {
        return open(deviceInterface(interfaceName), ownKeys, List.of(), implementation(() -> true));
    }

    /** @param commandPrefix put before each program that is run, such as {@code ip netns exec NAME} */
    public static Tunnel open(String interfaceName, Set<PublicKey> ownKeys, List<String> commandPrefix) {
        return open(interfaceName, ownKeys, commandPrefix, implementation(interfaceName));
    }

    private static String implementation(String interfaceName) {
        return implementation(() -> hasIpv6(interfaceName) || hasSecondary(interfaceName));
    }

    /** @param older whether {@link #OF_2022} suits better */
    private static String implementation(BooleanSupplier older) {
        String named = System.getenv(UserspaceTunnel.IMPLEMENTATION_VARIABLE);
        if (named != null && !named.isBlank()) {
            return named;
        }
        return Commands.locate(OF_2022) != null && older.getAsBoolean()
                ? OF_2022
                : UserspaceTunnel.DEFAULT_IMPLEMENTATION;
    }

    private static boolean hasSecondary(String interfaceName) {
        Set<String> own = allInterfaces(interfaceName);
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(link -> !own.contains(link.getName()))
                    .anyMatch(link -> link.inetAddresses()
                                    .filter(Inet4Address.class::isInstance)
                                    .count()
                            > 1);
        } catch (SocketException e) {
            return false;
        }
    }

    private static boolean hasIpv6(String interfaceName) {
        try {
            return hasIpv6(Files.readAllLines(ADDRESSES_6), allInterfaces(interfaceName));
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Whether other nodes may be reached over IPv6.
     *
     * @param addresses the lines of {@code /proc/net/if_inet6}: address, index, length, scope, flags, interface
     */
    static boolean hasIpv6(List<String> addresses, Set<String> own) {
        return addresses.stream()
                .map(line -> line.strip().split(" +", -1))
                .anyMatch(fields -> fields.length == 6 && fields[3].equals("00") && !own.contains(fields[5]));
    }

    static Tunnel open(
            String interfaceName, Set<PublicKey> ownKeys, List<String> commandPrefix, String implementation) {
        InterfaceNames names = InterfaceNames.of(interfaceName);
        Commands commands = new Commands(commandPrefix);
        if (Commands.locate("ip") == null) {
            throw new TunnelException("'ip' is not installed: install the package iproute2");
        }
        IpLinks links = new IpLinks(commands);
        Map<String, IpLinks.Sight> seen = links.look(List.of(names.main(), names.spare()));
        LinkTunnel tunnel;
        if (choosesKernel(names, links, seen.keySet())) {
            requireTool();
            tunnel = new KernelTunnel(names, ownKeys, commands, links);
        } else {
            requireUserspace(implementation);
            tunnel = new UserspaceTunnel(names, ownKeys, commands, links, implementation);
        }
        tunnel.begin(seen);
        return tunnel;
    }

    /**
     * Whether to use the kernel's WireGuard. Interfaces that exist stay what they are; only for new ones the system is
     * tried.
     */
    private static boolean choosesKernel(InterfaceNames names, IpLinks links, Set<String> there) {
        boolean kernel = canMakeKernelLink(names, links);
        for (String name : List.of(names.main(), names.spare())) {
            if (there.contains(name)) {
                return links.isKernelWireGuard(name);
            }
        }
        return kernel;
    }

    /**
     * Whether the kernel can make a WireGuard interface, found out by making one. Its name is of this node alone and
     * always the same: if a process is killed here, the next one removes the interface that it left.
     */
    private static boolean canMakeKernelLink(InterfaceNames names, IpLinks links) {
        String probe = String.format(Locale.ROOT, "wgp%08x", names.main().hashCode());
        Commands.Output output = links.addWireGuard(probe);
        if (output.ok() || (output.error().contains("File exists") && links.isKernelWireGuard(probe))) {
            links.delete(probe);
            return true;
        }
        if (output.error().contains("Operation not permitted")) {
            throw new TunnelException("this process may not make network interfaces: run it as root, or give it "
                    + "CAP_NET_ADMIN (in a container: --cap-add NET_ADMIN)");
        }
        return false;
    }

    private static void requireTool() {
        if (Commands.locate("wg") == null) {
            throw new TunnelException("'wg' is not installed: install the package wireguard-tools");
        }
    }

    private static void requireUserspace(String implementation) {
        if (Commands.locate(implementation) == null) {
            throw new TunnelException("this kernel has no WireGuard and '" + implementation
                    + "' is not installed: load the kernel module, install the package wireguard-go, or name another"
                    + " program in " + UserspaceTunnel.IMPLEMENTATION_VARIABLE);
        }
        if (!Files.exists(TUN)) {
            throw new TunnelException("this kernel has no WireGuard and " + TUN
                    + " is missing: load the module tun (in a container: --device /dev/net/tun)");
        }
    }
}
