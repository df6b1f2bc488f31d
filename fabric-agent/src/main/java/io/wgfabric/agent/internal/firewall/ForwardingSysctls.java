package io.wgfabric.agent.internal.firewall;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Enables IP forwarding in a way that the agent can undo without affecting other programs. Not thread-safe.
 *
 * <p>Forwarding is enabled per inbound interface. The host-wide sysctl is left to other programs, such as container
 * engines. Once one of them enables it, the host is a router in its own right, and the agent neither restricts nor
 * reverts anything.
 *
 * <p>Before Linux 6.17, IPv6 has only the host-wide sysctl. The agent then enables it but resets {@code
 * default/forwarding}, which the kernel sets again when another program writes the host-wide sysctl.
 */
final class ForwardingSysctls {
    /** The pseudo-interface of the host-wide sysctls. */
    static final String ALL = "all";

    private static final String DEFAULT = "default";
    private static final String FORWARDING = "forwarding";

    private final boolean v4;
    private final Path conf;

    /** @param root the directory {@code /proc/sys/net} */
    ForwardingSysctls(Path root, boolean v4) {
        this.v4 = v4;
        conf = root.resolve(NftablesTable.family(v4)).resolve("conf");
    }

    /** Returns the names of the host's interfaces, except the loopback interface. */
    Set<String> interfaces() {
        return Stream.ofNullable(conf.toFile().list())
                .flatMap(Stream::of)
                .filter(name -> !Set.of(ALL, DEFAULT, "lo").contains(name) && HostInterfaces.isQuotable(name))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Returns whether another program or the administrator has made this host a router.
     *
     * @param owned the interfaces on which the agent has enabled forwarding
     */
    boolean isHostRouter(Set<String> owned, HostInterfaces host) throws IOException {
        if (isOff(sysctl(ALL))) {
            return false;
        }
        return !owned.contains(ALL) || !isOff(conf.resolve(DEFAULT).resolve(FORWARDING)) || hasContainers(host);
    }

    /** Returns whether containers may rely on forwarding. Their engine may not write a sysctl that is already on. */
    private boolean hasContainers(HostInterfaces host) {
        return host.containerSubnets().stream().anyMatch(subnet -> subnet.isV4() == v4);
    }

    /** Returns the sysctls, by interface name, that the agent must own so that the required interfaces forward. */
    Set<String> select(Set<String> required, Set<String> owned) throws IOException {
        if (!required.isEmpty() && !Files.exists(sysctl(DEFAULT))) {
            return Set.of(ALL);
        }
        Set<String> selected = new TreeSet<>();
        for (String name : required) {
            if (owned.contains(name) || isOff(sysctl(name))) {
                selected.add(name);
            }
        }
        return Collections.unmodifiableSet(selected);
    }

    void enable(String name) throws IOException {
        if (!name.equals(ALL)) {
            replace(sysctl(name), "0", "1");
        } else if (isOff(sysctl(ALL))) {
            // A router ignores router advertisements (RFC 4861 section 6.2.2) unless accept_ra is 2.
            for (String link : interfaces()) {
                replace(conf.resolve(link).resolve("accept_ra"), "1", "2");
            }
            replace(sysctl(ALL), "0", "1");
            replace(conf.resolve(DEFAULT).resolve(FORWARDING), "1", "0");
        }
    }

    void disable(String name) throws IOException {
        replace(sysctl(name), "1", "0");
    }

    private Path sysctl(String name) {
        return conf.resolve(name).resolve(v4 || name.equals(ALL) ? FORWARDING : "force_forwarding");
    }

    private static boolean isOff(Path sysctl) throws IOException {
        return hasValue(sysctl, "0");
    }

    private static void replace(Path sysctl, String expected, String value) throws IOException {
        if (hasValue(sysctl, expected)) {
            Files.writeString(sysctl, value);
        }
    }

    private static boolean hasValue(Path sysctl, String value) throws IOException {
        try {
            return Files.readString(sysctl).strip().equals(value);
        } catch (NoSuchFileException e) {
            return false;
        }
    }
}
