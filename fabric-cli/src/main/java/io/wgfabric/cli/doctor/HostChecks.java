package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.Finding.failed;
import static io.wgfabric.cli.doctor.Finding.ok;
import static io.wgfabric.cli.doctor.Finding.warning;

import io.wgfabric.agent.backend.WireGuardBackendFactory;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;

/** Diagnostic checks for the prerequisites of any node's host. All methods are pure functions. */
final class HostChecks {
    /** The minimum free disk space, enough for a large cluster's snapshot and its log. */
    static final long MIN_FREE_BYTES = 100L << 20;

    static final long LOW_FREE_BYTES = 500L << 20;

    /**
     * The number of inotify instances that a node needs: one for each of its two WireGuard interfaces. Both exist
     * during key rotation.
     */
    static final int REQUIRED_INOTIFY_INSTANCES = 2;

    private static final Set<PosixFilePermission> NON_OWNER_PERMISSIONS =
            EnumSet.range(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_EXECUTE);
    private static final Set<PosixFilePermission> NON_OWNER_WRITE =
            EnumSet.of(PosixFilePermission.GROUP_WRITE, PosixFilePermission.OTHERS_WRITE);

    /** The version reported by wireguard-go builds with segmentation offloads, including Debian's 0.0.20231211. */
    private static final String FIRST_OFFLOAD_VERSION = "v0.0.20230223";

    private HostChecks() {}

    /** The POSIX permissions of a file or directory. */
    record FileMode(Path path, boolean isDirectory, Set<PosixFilePermission> permissions) {}

    /**
     * Checks that the process has the privileges that the node needs.
     *
     * @param tunnel whether the node has, or will have, a WireGuard interface
     */
    static Finding checkPrivileges(ProcessPrivileges privileges, boolean tunnel) {
        if (!tunnel) {
            return ok("root", "a manager without a tunnel needs no privileges");
        }
        if (privileges.netAdmin()) {
            return ok(
                    "root",
                    privileges.uid() == 0
                            ? "running as root"
                            : "user " + privileges.uid() + " can create network interfaces");
        }
        return privileges.uid() == 0
                ? failed(
                        "root",
                        "root lacks CAP_NET_ADMIN and cannot create network interfaces",
                        "start the container with --cap-add NET_ADMIN")
                : failed(
                        "root",
                        "running as user " + privileges.uid() + ", not root",
                        "run this command and the node as root");
    }

    static List<Finding> checkPrograms(WireGuardBackendFactory.HostCapabilities capabilities) {
        List<Finding> findings = new ArrayList<>();
        findings.add(
                capabilities.hasIp()
                        ? ok("ip", "installed")
                        : failed("ip", "the ip command is not installed", "install the package iproute2"));
        if (capabilities.hasWg()) {
            findings.add(ok("wg", "installed"));
        } else if (capabilities.hasKernelSupport()) {
            findings.add(failed("wg", "the wg command is not installed", "install the package wireguard-tools"));
        } else {
            findings.add(warning(
                    "wg",
                    "the wg command is not installed, so the interface cannot be inspected",
                    "install the package wireguard-tools"));
        }
        findings.addAll(checkWireGuard(capabilities));
        return findings;
    }

    private static List<Finding> checkWireGuard(WireGuardBackendFactory.HostCapabilities capabilities) {
        if (capabilities.hasKernelSupport()) {
            return List.of(ok("wireguard", "kernel WireGuard is available"));
        }
        Finding program = capabilities.hasUserspace()
                ? checkUserspace(capabilities)
                : failed(
                        "wireguard",
                        "kernel WireGuard is unavailable and " + capabilities.implementation() + " is not installed",
                        "modprobe wireguard, or install the package wireguard-go");
        Finding device = capabilities.hasTun()
                ? ok("tun", "/dev/net/tun exists")
                : failed("tun", "/dev/net/tun is missing", "modprobe tun; for a container, --device /dev/net/tun");
        return List.of(program, device);
    }

    private static Finding checkUserspace(WireGuardBackendFactory.HostCapabilities capabilities) {
        boolean versionKnown = capabilities.version().matches("v0\\.0\\.\\d{8}");
        boolean old = capabilities.version().compareTo(FIRST_OFFLOAD_VERSION) < 0;
        boolean needsOld = capabilities.hasIpv6() || capabilities.hasSecondaryAddress();
        if (versionKnown && old && !needsOld) {
            return warning(
                    "wireguard",
                    "wireguard-go " + capabilities.version() + " has a fifth of the throughput of newer versions",
                    "on Debian 12, enable backports, run 'apt install -t"
                            + " bookworm-backports wireguard-go' and reboot");
        }
        if (versionKnown && !old && needsOld) {
            String defect = capabilities.hasIpv6()
                    ? " drops packets to IPv6 peers when it also has IPv4 peers"
                    : " replies from this host's primary address even when contacted at a secondary one";
            return warning(
                    "wireguard",
                    "wireguard-go " + capabilities.version() + defect,
                    "modprobe wireguard, or install Debian 12's stock wireguard-go as "
                            + WireGuardBackendFactory.WIREGUARD_GO_2022);
        }
        return ok("wireguard", "using " + capabilities.implementation() + " because kernel WireGuard is unavailable");
    }

    /**
     * Checks UDP GRO forwarding on an interface of a subnet router or exit node. It lets the kernel coalesce forwarded
     * UDP packets, as it does for TCP.
     *
     * @param features the output of {@code ethtool -k}; an interface without support yields no finding
     */
    static List<Finding> checkOffloads(String link, String features) {
        List<String> lines = features.lines().toList();
        boolean slow = lines.contains("rx-udp-gro-forwarding: off") || lines.contains("rx-gro-list: on");
        return slow && lines.contains("generic-receive-offload: on")
                ? List.of(warning(
                        "offloads",
                        "UDP GRO forwarding is not optimally configured on " + link + ", which reduces throughput",
                        "run 'ethtool -K " + link + " rx-udp-gro-forwarding on rx-gro-list off' now and at every boot"))
                : List.of();
    }

    /**
     * Checks the inotify instance limit. Each {@code wireguard-go} process needs an instance and exits immediately
     * without one.
     *
     * @param available how many of the {@link #REQUIRED_INOTIFY_INSTANCES} this user can allocate
     */
    static Finding checkInotify(int available) {
        if (available >= REQUIRED_INOTIFY_INSTANCES) {
            return ok("limits", "enough inotify instances are available for wireguard-go");
        }
        String remedy = "raise the per-user limit: sysctl -w fs.inotify.max_user_instances=1024";
        return available == 0
                ? failed("limits", "no inotify instances are available, so wireguard-go cannot start", remedy)
                : warning("limits", "only one inotify instance is available, but key rotation needs two", remedy);
    }

    /**
     * Checks the size limit of the kernel's neighbor table. Above it, the kernel drops packets while evicting entries.
     *
     * @param limits values by sysctl name; if empty, there is no finding
     */
    static List<Finding> checkNeighborLimits(int nodes, SortedMap<String, Integer> limits) {
        if (limits.isEmpty()) {
            return List.of();
        }
        String message = nodes + " nodes, neighbor table limit " + Collections.min(limits.values());
        String remedy = limits.entrySet().stream()
                .filter(limit -> limit.getValue() <= nodes)
                .map(limit -> " " + limit.getKey() + "=" + 2 * nodes)
                .collect(Collectors.joining());
        return List.of(remedy.isEmpty() ? ok("limits", message) : warning("limits", message, "sysctl -w" + remedy));
    }

    /**
     * Checks that a directory has enough free disk space.
     *
     * @param freeBytes the space available to the current user
     */
    static Finding checkDisk(Path directory, long freeBytes) {
        String message = freeBytes / (1 << 20) + " MiB free in " + directory;
        String remedy = "free up disk space or move the directory; a manager stops if it cannot write";
        if (freeBytes < MIN_FREE_BYTES) {
            return failed("disk", message, remedy);
        }
        return freeBytes < LOW_FREE_BYTES ? warning("disk", message, remedy) : ok("disk", message);
    }

    /** Checks that the files and directories are accessible only to their owner. */
    static List<Finding> checkPermissions(List<FileMode> modes) {
        List<Finding> findings = new ArrayList<>();
        for (FileMode mode : modes) {
            Set<PosixFilePermission> exposed = EnumSet.copyOf(NON_OWNER_PERMISSIONS);
            exposed.retainAll(mode.permissions());
            if (exposed.isEmpty()) {
                continue;
            }
            String remedy = "chmod " + (mode.isDirectory() ? "700 " : "600 ") + mode.path();
            boolean writable = NON_OWNER_WRITE.stream().anyMatch(exposed::contains);
            if (mode.isDirectory() && !writable) {
                // Only a warning: the files have their own permissions, and volumes are often mounted this way.
                findings.add(warning("rights", mode.path() + " is accessible to other users", remedy));
            } else {
                findings.add(failed(
                        "rights",
                        mode.path() + " is " + (writable ? "writable" : "readable") + " by other users",
                        remedy));
            }
        }
        return findings.isEmpty()
                ? List.of(ok("rights", modes.size() + " files and directories are accessible only to their owner"))
                : findings;
    }
}
