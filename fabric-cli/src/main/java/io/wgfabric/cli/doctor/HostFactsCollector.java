package io.wgfabric.cli.doctor;

import io.wgfabric.cli.doctor.HostPrerequisiteChecks.FileMode;
import io.wgfabric.cli.doctor.NodeHealthChecks.MtuProbeResult;
import io.wgfabric.cli.doctor.NodeHealthChecks.UnderlayPath;
import io.wgfabric.protocol.internal.system.UdpPortAvailabilityChecker;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.WatchService;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Collects the facts about this host that the diagnostic checks need, without modifying anything. */
final class HostFactsCollector {
    private static final Path PROC_STATUS = Path.of("/proc/self/status");
    private static final Path PROC_SYS = Path.of("/proc/sys");

    private static final int SMALL_PAYLOAD_BYTES = 56;

    private static final int IPV4_ICMP_HEADER_BYTES = 28;

    private static final int IPV6_ICMP_HEADER_BYTES = 48;
    private static final int MAX_OUTPUT_BYTES = 1 << 16;

    private HostFactsCollector() {}

    static ProcessPrivileges privileges() {
        try {
            return ProcessPrivileges.parse(Files.readString(PROC_STATUS, StandardCharsets.US_ASCII));
        } catch (IOException e) {
            return new ProcessPrivileges(-1, false);
        }
    }

    /** Returns the free space in a directory, or in its nearest existing ancestor. */
    static long freeBytes(Path directory) throws IOException {
        Path existing = directory.toAbsolutePath();
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        if (existing == null || existing.toFile().getTotalSpace() == 0) {
            throw new IOException("cannot determine free disk space in " + directory);
        }
        return existing.toFile().getUsableSpace();
    }

    /** Returns how many inotify instances this user can allocate, up to {@code max}. Each watch service uses one. */
    static int availableInotifyInstances(int max) {
        List<WatchService> services = new ArrayList<>();
        try {
            while (services.size() < max) {
                services.add(FileSystems.getDefault().newWatchService());
            }
            return max;
        } catch (IOException e) {
            return services.size();
        } finally {
            services.forEach(HostFactsCollector::close);
        }
    }

    private static void close(WatchService service) {
        try {
            service.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the kernel's neighbor table limits by sysctl name. They are absent in a network namespace. */
    static SortedMap<String, Integer> neighborLimits() {
        SortedMap<String, Integer> limits = new TreeMap<>();
        for (String family : List.of("ipv4", "ipv6")) {
            String sysctl = "net." + family + ".neigh.default.gc_thresh3";
            sysctl(sysctl).ifPresent(limit -> limits.put(sysctl, limit));
        }
        return limits;
    }

    /** Returns the value of a numeric sysctl, or empty if this host does not have it. */
    static Optional<Integer> sysctl(String name) {
        try {
            // Read the file in one call, because the kernel does not support partial reads.
            String text =
                    Files.readAllLines(PROC_SYS.resolve(name.replace('.', '/'))).get(0);
            return Optional.of(Integer.parseInt(text.strip()));
        } catch (IOException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    static List<FileMode> fileModes(List<Path> paths) throws IOException {
        List<FileMode> modes = new ArrayList<>();
        for (Path path : paths) {
            if (Files.exists(path) && Files.getFileAttributeView(path, PosixFileAttributeView.class) != null) {
                modes.add(new FileMode(path, Files.isDirectory(path), Files.getPosixFilePermissions(path)));
            }
        }
        return modes;
    }

    static boolean isUdpPortInUse(int port) {
        return !UdpPortAvailabilityChecker.isFree(port);
    }

    static boolean isTcpPortInUse(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            // Like a manager, ignore lingering connections of a process that has just exited.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(port));
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    static boolean hasInterface(String name) {
        try {
            return NetworkInterface.getByName(name) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /** Returns the underlay network path to {@code HOST:PORT}. Empty if it is reached through the WireGuard interface. */
    static Optional<UnderlayPath> underlayPath(String interfaceName, String endpoint) {
        return UnderlayAddressFinder.route(endpoint).flatMap(route -> underlayPath(interfaceName, route));
    }

    private static Optional<UnderlayPath> underlayPath(String interfaceName, UnderlayAddressFinder.Route route) {
        try {
            InetAddress destination = route.destination();
            NetworkInterface link = NetworkInterface.getByInetAddress(route.source());
            NetworkInterface wireGuard = NetworkInterface.getByName(interfaceName);
            if (link == null || wireGuard == null || link.isLoopback() || link.equals(wireGuard)) {
                return Optional.empty();
            }
            return Optional.of(new UnderlayPath(
                    interfaceName,
                    wireGuard.getMTU(),
                    link.getName(),
                    link.getMTU(),
                    destination.getHostAddress(),
                    destination instanceof Inet6Address));
        } catch (IOException | RuntimeException e) {
            return Optional.empty();
        }
    }

    /** Tests a path's MTU with pings that must not be fragmented. Returns null if ping is not installed. */
    static @Nullable MtuProbeResult probeMtu(UnderlayPath path) {
        int headers = path.ipv6() ? IPV6_ICMP_HEADER_BYTES : IPV4_ICMP_HEADER_BYTES;
        String large = ping(path.destination(), path.maxPacketSize() - headers);
        if (large == null) {
            return null;
        }
        if (hasReply(large)) {
            return new MtuProbeResult(true, true);
        }
        String small = ping(path.destination(), SMALL_PAYLOAD_BYTES);
        return new MtuProbeResult(small != null && hasReply(small), false);
    }

    private static boolean hasReply(String output) {
        return output.contains("bytes from");
    }

    private static @Nullable String ping(String destination, int bytes) {
        return run("ping", "-n", "-c", "1", "-W", "1", "-M", "do", "-s", String.valueOf(bytes), destination);
    }

    /**
     * Returns the output of {@code ethtool -k} for each physical interface. The values are empty if ethtool is not
     * installed.
     */
    static SortedMap<String, String> offloadFeatures() throws SocketException {
        SortedMap<String, String> features = new TreeMap<>();
        NetworkInterface.networkInterfaces()
                .map(NetworkInterface::getName)
                .filter(name -> Files.exists(Path.of("/sys/class/net", name, "device")))
                .forEach(name -> features.put(name, Objects.requireNonNullElse(run("ethtool", "-k", name), "")));
        return features;
    }

    private static @Nullable String run(String... command) {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C");
        builder.environment().keySet().removeIf(name -> name.startsWith("FABRIC_"));
        try {
            Process process = builder.start();
            process.getOutputStream().close();
            try (InputStream output = process.getInputStream()) {
                String text = new String(output.readNBytes(MAX_OUTPUT_BYTES), StandardCharsets.UTF_8);
                var unused = process.waitFor(5, TimeUnit.SECONDS);
                return text;
            } finally {
                process.destroyForcibly();
            }
        } catch (IOException e) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    /**
     * Returns the VPN interface that routes traffic to {@code HOST:PORT}. Empty if the outgoing interface is not point-to-point.
     */
    static Optional<String> vpnInterfaceFor(String endpoint) {
        Optional<UnderlayAddressFinder.Route> route = UnderlayAddressFinder.route(endpoint);
        try {
            NetworkInterface link = route.isEmpty()
                    ? null
                    : NetworkInterface.getByInetAddress(route.get().source());
            return link != null && link.isPointToPoint() ? Optional.of(link.getName()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
