package io.wgfabric.javalin.doctor;

import io.wgfabric.javalin.doctor.HostChecks.Mode;
import io.wgfabric.javalin.doctor.NodeChecks.Sent;
import io.wgfabric.javalin.doctor.NodeChecks.Under;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the facts about this machine that the checks need, and changes nothing. */
final class HostProbe {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Path SETTINGS = Path.of("/proc/sys");

    /** The answer of a router, or of this system, to a packet that is too large and must not be fragmented. */
    private static final Pattern TOLD = Pattern.compile("mtu ?= ?([0-9]{2,5})");

    private static final int SMALL = 56;

    /** The bytes of the headers of IPv4 and ICMP, and below of IPv6 and ICMP. */
    private static final int HEADERS_4 = 28;

    private static final int HEADERS_6 = 48;
    private static final int MAX_OUTPUT = 1 << 16;

    private HostProbe() {}

    static Rights rights() {
        try {
            return Rights.parse(Files.readString(STATUS, StandardCharsets.US_ASCII));
        } catch (IOException e) {
            return new Rights(-1, false);
        }
    }

    /** Returns the free space for a folder, or for the nearest folder above it that exists, in bytes. */
    static long free(Path folder) throws IOException {
        Path there = folder.toAbsolutePath();
        while (there != null && !Files.exists(there)) {
            there = there.getParent();
        }
        if (there == null || there.toFile().getTotalSpace() == 0) {
            throw new IOException("cannot read the free disk space");
        }
        return there.toFile().getUsableSpace();
    }

    /**
     * Returns how many instances of inotify this user can have now, up to the wanted number; each watch service of Java
     * has one.
     */
    static int watchers(int wanted) {
        List<WatchService> made = new ArrayList<>();
        try {
            while (made.size() < wanted) {
                made.add(FileSystems.getDefault().newWatchService());
            }
            return wanted;
        } catch (IOException e) {
            return made.size();
        } finally {
            made.forEach(HostProbe::close);
        }
    }

    private static void close(WatchService service) {
        try {
            service.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns how many neighbours the kernel keeps, by the names of the settings; empty in a network namespace, which
     * has no such settings.
     */
    static SortedMap<String, Integer> neighbourLimits() {
        SortedMap<String, Integer> limits = new TreeMap<>();
        for (String family : List.of("ipv4", "ipv6")) {
            String setting = "net." + family + ".neigh.default.gc_thresh3";
            try {
                // The file is read in one call, since the kernel returns no second part of it.
                String text = Files.readAllLines(SETTINGS.resolve(setting.replace('.', '/')))
                        .get(0);
                limits.put(setting, Integer.parseInt(text.strip()));
            } catch (IOException | NumberFormatException e) {
                limits.remove(setting);
            }
        }
        return limits;
    }

    /** Returns the access rights of the paths that exist. */
    static List<Mode> modes(List<Path> paths) throws IOException {
        List<Mode> modes = new ArrayList<>();
        for (Path path : paths) {
            if (Files.exists(path)) {
                modes.add(new Mode(path, Files.isDirectory(path), Files.getPosixFilePermissions(path)));
            }
        }
        return modes;
    }

    /** Returns whether a program has the UDP port. */
    static boolean isUdpTaken(int port) {
        try (DatagramSocket socket = new DatagramSocket(null)) {
            socket.bind(new InetSocketAddress(port));
            return false;
        } catch (SocketException e) {
            return true;
        }
    }

    static boolean isTcpTaken(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            // A manager does this too: connections of one that has just ended do not keep the port.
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

    /** Returns the link by which packets to a host leave, if that is not the WireGuard interface itself. */
    static Optional<Under> under(String interfaceName, String host) {
        try (DatagramSocket socket = new DatagramSocket()) {
            InetAddress to = InetAddress.getByName(host);
            // This sends nothing: the system only chooses its own address.
            socket.connect(to, 9);
            NetworkInterface link = NetworkInterface.getByInetAddress(socket.getLocalAddress());
            NetworkInterface own = NetworkInterface.getByName(interfaceName);
            if (link == null || own == null || link.isLoopback() || link.equals(own)) {
                return Optional.empty();
            }
            return Optional.of(new Under(
                    interfaceName,
                    own.getMTU(),
                    link.getName(),
                    link.getMTU(),
                    to.getHostAddress(),
                    to instanceof Inet6Address));
        } catch (IOException | RuntimeException e) {
            return Optional.empty();
        }
    }

    /** @return null if there is no ping(8) */
    static @Nullable Sent send(Under under) {
        int headers = under.v6() ? HEADERS_6 : HEADERS_4;
        String large = ping(under.to(), under.largest() - headers);
        if (large == null) {
            return null;
        }
        if (isAnswered(large)) {
            return new Sent(true, true, 0);
        }
        String small = ping(under.to(), SMALL);
        return new Sent(small != null && isAnswered(small), false, told(large));
    }

    private static boolean isAnswered(String output) {
        return output.contains("bytes from");
    }

    /** Returns the largest packet that a router says it lets through; 0 if none says so. */
    static int told(String output) {
        Matcher matcher = TOLD.matcher(output);
        return matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
    }

    /** @return what ping(8) wrote; null if it is not installed */
    private static @Nullable String ping(String to, int bytes) {
        return run("ping", "-n", "-c", "1", "-W", "1", "-M", "do", "-s", String.valueOf(bytes), to);
    }

    /** Returns what {@code ethtool -k} prints for each interface that is a device; nothing where it is not installed. */
    static SortedMap<String, String> features() throws SocketException {
        SortedMap<String, String> features = new TreeMap<>();
        NetworkInterface.networkInterfaces()
                .map(NetworkInterface::getName)
                .filter(name -> Files.exists(Path.of("/sys/class/net", name, "device")))
                .forEach(name -> features.put(name, Objects.requireNonNullElse(run("ethtool", "-k", name), "")));
        return features;
    }

    /** Returns what a program prints; null if it is not installed. */
    private static @Nullable String run(String... command) {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C");
        builder.environment().keySet().removeIf(name -> name.startsWith("FABRIC_"));
        try {
            Process process = builder.start();
            process.getOutputStream().close();
            try (InputStream output = process.getInputStream()) {
                String text = new String(output.readNBytes(MAX_OUTPUT), StandardCharsets.UTF_8);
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

    /** Returns the interface by which packets to a host leave, if that is a VPN's. */
    static Optional<String> tunnelTo(String host) {
        try (DatagramSocket socket = new DatagramSocket()) {
            // Nothing is sent: the kernel only chooses a route.
            socket.connect(new InetSocketAddress(host, 9));
            NetworkInterface link = NetworkInterface.getByInetAddress(socket.getLocalAddress());
            return link != null && link.isPointToPoint() ? Optional.of(link.getName()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
