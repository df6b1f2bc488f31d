package io.wgfabric.simulation.internal.machine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Checks the host-wide kernel limits that all nodes share across namespaces and containers. */
public final class KernelLimitChecker {
    /** The sysctl that limits the size of the neighbor table (arp(7)). Each node needs one entry per other node. */
    private static final String NEIGHBOR_LIMIT = "net.ipv4.neigh.default.gc_thresh3";

    /** The sysctl that limits inotify instances per user. Each {@code wireguard-go} process needs one. */
    private static final String INOTIFY_LIMIT = "fs.inotify.max_user_instances";

    private static final Path SYSCTL_DIRECTORY = Path.of("/proc/sys");
    private static final int INTERFACES_PER_NODE = 2;

    /** The number of inotify instances reserved for other programs on the host. */
    private static final int RESERVED_INOTIFY_INSTANCES = 16;

    private KernelLimitChecker() {}

    /** Returns a warning for each local kernel limit that is too low for a full mesh of the given size. */
    public static List<String> warningsFor(int nodes) {
        Map<String, Integer> limits = new TreeMap<>();
        for (String sysctl : List.of(NEIGHBOR_LIMIT, INOTIFY_LIMIT)) {
            try {
                // Read the file in one call, because the kernel does not support partial reads of it.
                String text = Files.readAllLines(SYSCTL_DIRECTORY.resolve(sysctl.replace('.', '/')))
                        .get(0);
                limits.put(sysctl, Integer.parseInt(text.strip()));
            } catch (IOException | NumberFormatException e) {
                // Not Linux, or the kernel does not have this limit.
            }
        }
        return warningsFor(nodes, limits);
    }

    static List<String> warningsFor(int nodes, Map<String, Integer> limits) {
        List<String> warnings = new ArrayList<>();
        int neighbors = nodes * (nodes - 1);
        if (limits.getOrDefault(NEIGHBOR_LIMIT, Integer.MAX_VALUE) < neighbors) {
            warnings.add(nodes + " nodes need " + neighbors + " neighbor table entries, but the kernel limit is "
                    + limits.get(NEIGHBOR_LIMIT) + ". Run: sysctl -w " + NEIGHBOR_LIMIT + "=" + 2 * neighbors);
        }
        int inotifyInstances = INTERFACES_PER_NODE * nodes + RESERVED_INOTIFY_INSTANCES;
        if (limits.getOrDefault(INOTIFY_LIMIT, Integer.MAX_VALUE) < inotifyInstances) {
            warnings.add(nodes + " nodes run " + INTERFACES_PER_NODE * nodes
                    + " wireguard-go processes during key rotation, but the inotify instance limit is "
                    + limits.get(INOTIFY_LIMIT) + ". Run: sysctl -w " + INOTIFY_LIMIT + "=" + 2 * inotifyInstances);
        }
        return warnings;
    }
}
