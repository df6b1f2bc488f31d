package io.wgfabric.protocol.internal.system;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells the network interfaces that lead to other hosts from those of local containers and virtual machines. */
public final class InterfaceClassifier {
    /** The interface name prefixes of Docker, Podman, Kubernetes network plugins, LXC, Incus and libvirt. */
    public static final List<String> CONTAINER_PREFIXES =
            List.of("docker", "podman", "cni", "cali", "kube-bridge", "lxc", "lxdbr", "incusbr", "virbr");

    /** The bridge of a user-defined Docker network. A wildcard would also match LAN bridges, such as br-lan. */
    private static final Pattern DOCKER_NETWORK = Pattern.compile("br-[0-9a-f]{12}");

    /** The greatest number of stacked interfaces in Linux, such as a bridge on a VLAN on a bond. */
    private static final int MAX_NESTING = 8;

    private InterfaceClassifier() {}

    /** Returns whether only containers or virtual machines of this host are behind an interface. */
    public static boolean isContainerNetwork(String name) {
        return (isDockerNetwork(name) || CONTAINER_PREFIXES.stream().anyMatch(name::startsWith)) && !hasHardware(name);
    }

    public static boolean isDockerNetwork(String name) {
        return DOCKER_NETWORK.matcher(name).matches();
    }

    /** Returns whether an interface is a device, or is stacked on one. False except on Linux. */
    public static boolean hasHardware(String name) {
        return hasHardware(Path.of("/sys/class/net", name), MAX_NESTING);
    }

    private static boolean hasHardware(Path link, int depth) {
        String[] entries = link.toFile().list();
        return entries != null
                && depth > 0
                && Stream.of(entries)
                        .anyMatch(entry -> entry.equals("device")
                                || (entry.startsWith("lower_") && hasHardware(link.resolve(entry), depth - 1)));
    }
}
