package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Opens the WireGuard backend for this host. Prefers the kernel module to a userspace implementation. */
public final class WireGuardBackendFactory {
    private static final Path TUN_DEVICE = Path.of("/dev/net/tun");
    private static final Path KERNEL_MODULE = Path.of("/sys/module/wireguard");

    private static final Path PROC_IF_INET6 = Path.of("/proc/net/if_inet6");

    /**
     * The executable name of the 2022 wireguard-go build. If installed, this build is preferred on hosts with IPv6 or a
     * secondary address. Newer versions are faster, but send to a wrong IPv6 address after sending to an IPv4 one, and
     * reply from a different address than the request was sent to (see the scripts in findings/).
     */
    public static final String WIREGUARD_GO_2022 = "wireguard-go-2022";

    /** What to do about a userspace implementation that does not behave as the agent requires. */
    public static final String UNSUPPORTED_REMEDY =
            "run 'modprobe wireguard', or install the package wireguard-go and unset "
                    + UserspaceWireGuardBackend.IMPLEMENTATION_VARIABLE;

    private WireGuardBackendFactory() {}

    /**
     * Opens this node's backend without changing its configuration. Blocks like {@link WireGuardBackend}.
     *
     * @param interfaceName the main interface's name, at most 15 characters; the spare's name increments its trailing
     *     number
     * @param ownKeys every public key that this node has ever configured. An existing interface with any other key is
     *     rejected, so a key must be stored before it is first applied.
     * @throws NetworkConfigException if the host or this process's privileges do not support WireGuard, or the userspace
     *     implementation does not behave as the agent requires
     */
    public static WireGuardBackend open(String interfaceName, Set<PublicKey> ownKeys) {
        AbstractWireGuardBackend backend = open(interfaceName, ownKeys, List.of(), selectImplementation(interfaceName));
        backend.requireConformance();
        return backend;
    }

    /** Like {@link #open(String, Set)}, but accepts any implementation. Use it to inspect or remove a configuration. */
    public static WireGuardBackend openForMaintenance(String interfaceName, Set<PublicKey> ownKeys) {
        return open(interfaceName, ownKeys, List.of());
    }

    /**
     * Tests a userspace implementation on temporary interfaces. Returns what it does wrong, as a phrase that follows its
     * name, or empty if the agent can use it.
     *
     */
    public static Optional<String> findDefect(String implementation) {
        return new UserspaceConformanceCheck(implementation, new ProcessRunner(List.of()), implementation).findDefect();
    }

    /**
     * Checks that a joining node could create its interfaces, without creating them.
     *
     * @throws NetworkConfigException if it could not; the message states the remedy
     */
    public static void requireCreatable(String interfaceName) {
        if (open(interfaceName, Set.of()) instanceof AbstractWireGuardBackend backend) {
            backend.requireCreatable();
        }
    }

    /**
     * The WireGuard-related programs and features that are available on this host.
     *
     * @param hasIp whether iproute2 is installed
     * @param implementation the userspace implementation to fall back to
     * @param hasUserspace whether that implementation is installed
     * @param version its version, such as {@code v0.0.20230223}; empty if unknown
     * @param hasIpv6 whether the host has an IPv6 underlay address
     * @param hasSecondaryAddress whether an interface has a secondary IPv4 address, such as a floating IP
     */
    public record HostCapabilities(
            boolean hasIp,
            boolean hasWg,
            boolean hasKernelSupport,
            String implementation,
            boolean hasUserspace,
            String version,
            boolean hasTun,
            boolean hasIpv6,
            boolean hasSecondaryAddress) {}

    /** Detects this host's WireGuard support. The interface need not exist. Blocks while it runs programs. */
    public static HostCapabilities detectCapabilities(String interfaceName) {
        return detectCapabilities(interfaceName, selectImplementation(interfaceName));
    }

    static HostCapabilities detectCapabilities(String interfaceName, String implementation) {
        boolean hasIp = ProcessRunner.locate("ip") != null;
        boolean hasUserspace = ProcessRunner.locate(implementation) != null;
        ProcessRunner runner = new ProcessRunner(List.of());
        return new HostCapabilities(
                hasIp,
                ProcessRunner.locate("wg") != null,
                hasIp && hasKernelSupport(InterfaceNames.of(interfaceName), new Iproute2Client(runner)),
                implementation,
                hasUserspace,
                hasUserspace
                        ? UserspaceWireGuardBackend.version(runner, implementation)
                                .strip()
                        : "",
                canOpenTunDevice(),
                hasIpv6(interfaceName),
                hasSecondaryAddress(interfaceName));
    }

    private static boolean hasKernelSupport(InterfaceNames names, Iproute2Client iproute) {
        try {
            return iproute.isKernelWireGuard(names.main()) || canCreateKernelLink(names, iproute);
        } catch (NetworkConfigException e) {
            // Without permission to create an interface, only check whether the module is loaded.
            return Files.exists(KERNEL_MODULE);
        }
    }

    /**
     * Opens the WireGuard backend that serves clients without an agent, such as phones. {@code interfaceName} is the
     * name of this node's main interface.
     */
    public static WireGuardBackend openForDevices(String interfaceName, Set<PublicKey> ownKeys) {
        return open(
                new HostResources(interfaceName).deviceInterface(),
                ownKeys,
                List.of(),
                selectImplementation(() -> true));
    }

    /** Opens a backend that runs every command with a prefix such as {@code ip netns exec NAME}. */
    public static WireGuardBackend open(String interfaceName, Set<PublicKey> ownKeys, List<String> commandPrefix) {
        return open(interfaceName, ownKeys, commandPrefix, selectImplementation(interfaceName));
    }

    private static String selectImplementation(String interfaceName) {
        return selectImplementation(() -> hasIpv6(interfaceName) || hasSecondaryAddress(interfaceName));
    }

    private static String selectImplementation(BooleanSupplier prefer2022) {
        String configured = System.getenv(UserspaceWireGuardBackend.IMPLEMENTATION_VARIABLE);
        if (configured != null && !configured.isBlank()) {
            return configured;
        }
        return ProcessRunner.locate(WIREGUARD_GO_2022) != null && prefer2022.getAsBoolean()
                ? WIREGUARD_GO_2022
                : UserspaceWireGuardBackend.DEFAULT_IMPLEMENTATION;
    }

    private static boolean hasSecondaryAddress(String interfaceName) {
        Set<String> overlayInterfaces = new HostResources(interfaceName).wireGuardInterfaces();
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(link -> !overlayInterfaces.contains(link.getName()))
                    .map(link -> link.inetAddresses()
                            .filter(Inet4Address.class::isInstance)
                            .count())
                    .anyMatch(count -> count > 1);
        } catch (SocketException e) {
            return false;
        }
    }

    private static boolean hasIpv6(String interfaceName) {
        try {
            return hasIpv6(Files.readAllLines(PROC_IF_INET6), new HostResources(interfaceName).wireGuardInterfaces());
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns whether a non-overlay interface has a global IPv6 address.
     *
     * @param addresses the lines of {@code /proc/net/if_inet6}: address, index, length, scope, flags, interface
     */
    static boolean hasIpv6(List<String> addresses, Set<String> overlayInterfaces) {
        return addresses.stream()
                .map(line -> line.strip().split(" +", -1))
                .anyMatch(fields ->
                        fields.length == 6 && fields[3].equals("00") && !overlayInterfaces.contains(fields[5]));
    }

    static AbstractWireGuardBackend open(
            String interfaceName, Set<PublicKey> ownKeys, List<String> commandPrefix, String implementation) {
        InterfaceNames names = InterfaceNames.of(interfaceName);
        ProcessRunner runner = new ProcessRunner(commandPrefix);
        if (ProcessRunner.locate("ip") == null) {
            throw new NetworkConfigException("'ip' is not installed: install the iproute2 package");
        }
        Iproute2Client iproute = new Iproute2Client(runner);
        Map<String, Iproute2Client.LinkSnapshot> snapshots = iproute.query(List.of(names.main(), names.spare()));
        AbstractWireGuardBackend backend;
        if (shouldUseKernel(names, iproute, snapshots.keySet())) {
            requireWgTool();
            backend = new KernelWireGuardBackend(names, ownKeys, runner, iproute);
        } else {
            requireUserspace(implementation);
            backend = new UserspaceWireGuardBackend(names, ownKeys, runner, iproute, implementation);
        }
        backend.initialize(snapshots);
        return backend;
    }

    /** Returns whether to use kernel WireGuard. Existing interfaces keep their implementation. */
    private static boolean shouldUseKernel(InterfaceNames names, Iproute2Client iproute, Set<String> existing) {
        boolean kernel = canCreateKernelLink(names, iproute);
        for (String name : List.of(names.main(), names.spare())) {
            if (existing.contains(name)) {
                return iproute.isKernelWireGuard(name);
            }
        }
        return kernel;
    }

    /**
     * Probes for kernel WireGuard support by creating a temporary interface. Its name is fixed and unique to this node,
     * so the next process removes it if this one is killed.
     */
    private static boolean canCreateKernelLink(InterfaceNames names, Iproute2Client iproute) {
        String probe = String.format(Locale.ROOT, "wgp%08x", names.main().hashCode());
        ProcessRunner.Result result = iproute.addWireGuard(probe);
        if (result.isSuccess() || (result.stderr().contains("File exists") && iproute.isKernelWireGuard(probe))) {
            iproute.delete(probe);
            return true;
        }
        if (result.stderr().contains("Operation not permitted")) {
            throw new NetworkConfigException("not permitted to create network interfaces: run as root or grant"
                    + " CAP_NET_ADMIN (in a container: --cap-add NET_ADMIN)");
        }
        return false;
    }

    private static void requireWgTool() {
        if (ProcessRunner.locate("wg") == null) {
            throw new NetworkConfigException("'wg' is not installed: install the wireguard-tools package");
        }
    }

    private static void requireUserspace(String implementation) {
        if (ProcessRunner.locate(implementation) == null) {
            throw new NetworkConfigException("the kernel does not support WireGuard and '" + implementation
                    + "' is not installed: load the kernel module, install the wireguard-go"
                    + " package, or select another implementation with "
                    + UserspaceWireGuardBackend.IMPLEMENTATION_VARIABLE);
        }
        if (!canOpenTunDevice()) {
            throw new NetworkConfigException(
                    "the kernel does not support WireGuard and " + TUN_DEVICE
                            + " cannot be opened: load the tun module and allow access to it (in a container: --device /dev/net/tun)");
        }
    }

    /** The file can exist although its permissions or a device cgroup deny access. */
    private static boolean canOpenTunDevice() {
        try {
            Files.newByteChannel(TUN_DEVICE, StandardOpenOption.READ, StandardOpenOption.WRITE)
                    .close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
