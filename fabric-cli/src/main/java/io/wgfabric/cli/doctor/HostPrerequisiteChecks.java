package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticResult.failed;
import static io.wgfabric.cli.doctor.DiagnosticResult.ok;
import static io.wgfabric.cli.doctor.DiagnosticResult.warning;

import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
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
final class HostPrerequisiteChecks {
    /** The minimum free disk space. It fits a large cluster's Raft snapshot and log. */
    static final long MIN_FREE_BYTES = 100L << 20;

    static final long LOW_FREE_BYTES = 500L << 20;

    /**
     * The number of inotify instances that a node needs. Key rotation runs two wireguard-go processes with one each.
     */
    static final int REQUIRED_INOTIFY_INSTANCES = 2;

    static final String CONNTRACK_COUNT = "net.netfilter.nf_conntrack_count";
    static final String CONNTRACK_MAX = "net.netfilter.nf_conntrack_max";

    private static final int HIGH_CONNTRACK_PERCENT = 75;

    /** The fill level that counts as full. Entries expire all the time, so an overflowing table is often just below. */
    private static final int FULL_CONNTRACK_PERCENT = 98;

    private static final Set<PosixFilePermission> NON_OWNER_PERMISSIONS =
            EnumSet.range(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_EXECUTE);
    private static final Set<PosixFilePermission> NON_OWNER_WRITE =
            EnumSet.of(PosixFilePermission.GROUP_WRITE, PosixFilePermission.OTHERS_WRITE);

    /** The first wireguard-go version with segmentation offloads. Debian's 0.0.20231211 also reports this version. */
    private static final String FIRST_OFFLOAD_VERSION = "v0.0.20230223";

    private HostPrerequisiteChecks() {}

    record FileMode(Path path, boolean isDirectory, Set<PosixFilePermission> permissions) {}

    static DiagnosticResult checkPrivileges(ProcessPrivileges privileges, boolean tunnel) {
        if (!tunnel) {
            return ok("privileges", "this manager runs without WireGuard, so it needs no root privileges");
        }
        String user = "user " + privileges.uid();
        if (privileges.netAdmin()) {
            return ok(
                    "privileges", privileges.uid() == 0 ? "running as root" : user + " can create network interfaces");
        }
        if (privileges.uid() == 0) {
            String message = "root lacks CAP_NET_ADMIN and cannot create network interfaces";
            return failed(
                    "privileges", message, "start the container with --cap-add NET_ADMIN, or join with --userspace");
        }
        return failed(
                "privileges",
                "running as " + user + ", not root",
                "run 'fabric' as root, e.g. with sudo, or join with --userspace");
    }

    static List<DiagnosticResult> checkPrograms(WireGuardBackendFactory.HostCapabilities capabilities) {
        List<DiagnosticResult> findings = new ArrayList<>();
        findings.add(
                capabilities.hasIp()
                        ? ok("ip", "the ip command is installed")
                        : failed("ip", "the ip command is not installed", "install the package iproute2"));
        if (capabilities.hasWg()) {
            findings.add(ok("wg", "the wg command is installed"));
        } else if (capabilities.hasKernelSupport()) {
            findings.add(failed("wg", "the wg command is not installed", "install the package wireguard-tools"));
        } else {
            String message = "the wg command is not installed, so the interface cannot be inspected";
            findings.add(warning("wg", message, "install the package wireguard-tools"));
        }
        findings.addAll(checkWireGuard(capabilities));
        return findings;
    }

    static DiagnosticResult checkNftables(boolean isInstalled) {
        return isInstalled
                ? ok("nft", "the nft command is installed")
                : failed("nft", "the nft command is not installed", "install the package nftables");
    }

    private static List<DiagnosticResult> checkWireGuard(WireGuardBackendFactory.HostCapabilities capabilities) {
        if (capabilities.hasKernelSupport()) {
            return List.of(ok("wireguard", "kernel WireGuard is available"));
        }
        String missing = "kernel WireGuard is unavailable and " + capabilities.implementation() + " is not installed";
        DiagnosticResult program = capabilities.hasUserspace()
                ? checkUserspace(capabilities)
                : failed("wireguard", missing, "run 'modprobe wireguard', or install the package wireguard-go");
        DiagnosticResult device = capabilities.hasTun()
                ? ok("tun", "/dev/net/tun is accessible")
                : failed(
                        "tun",
                        "/dev/net/tun cannot be opened",
                        "run 'modprobe tun' and check the device's permissions, start the container with"
                                + " '--device /dev/net/tun', or join with --userspace");
        return List.of(program, device);
    }

    private static DiagnosticResult checkUserspace(WireGuardBackendFactory.HostCapabilities capabilities) {
        boolean versionKnown = capabilities.version().matches("v0\\.0\\.\\d{8}");
        boolean old = capabilities.version().compareTo(FIRST_OFFLOAD_VERSION) < 0;
        boolean needsOld = capabilities.hasIpv6() || capabilities.hasSecondaryAddress();
        if (versionKnown && old && !needsOld) {
            String message = "wireguard-go " + capabilities.version()
                    + " is slow: newer versions have five times its throughput";
            String remedy = "on Debian 12, enable backports and run 'apt install -t bookworm-backports wireguard-go';"
                    + " then reboot so that running tunnels switch to the new version";
            return warning("wireguard", message, remedy);
        }
        if (versionKnown && !old && needsOld) {
            String defect = capabilities.hasIpv6()
                    ? " drops packets to IPv6 peers when it also has IPv4 peers"
                    : " replies from this host's primary address even when contacted at a secondary one";
            return warning(
                    "wireguard",
                    "wireguard-go " + capabilities.version() + defect,
                    "run 'modprobe wireguard', or install Debian 12's wireguard-go as /usr/local/bin/"
                            + WireGuardBackendFactory.WIREGUARD_GO_2022);
        }
        return ok("wireguard", "using " + capabilities.implementation() + " because kernel WireGuard is unavailable");
    }

    /**
     * Checks the UDP receive offload (GRO) settings of a router's interface. {@code features} is the output of {@code
     * ethtool -k}.
     */
    static List<DiagnosticResult> checkOffloads(String link, String features) {
        List<String> lines = features.lines().toList();
        boolean slow = lines.contains("rx-udp-gro-forwarding: off") || lines.contains("rx-gro-list: on");
        return slow && lines.contains("generic-receive-offload: on")
                ? List.of(warning(
                        "offloads",
                        "UDP GRO forwarding is not optimally configured on " + link + ", which reduces throughput",
                        "run 'ethtool -K " + link + " rx-udp-gro-forwarding on rx-gro-list off' now and at every boot"))
                : List.of();
    }

    /** Checks that enough inotify instances are available. Each {@code wireguard-go} process exits without one. */
    static DiagnosticResult checkInotify(int available) {
        if (available >= REQUIRED_INOTIFY_INSTANCES) {
            return ok("limits", "enough inotify instances are available for wireguard-go");
        }
        String remedy = "raise the per-user limit: sysctl -w fs.inotify.max_user_instances=1024";
        return available == 0
                ? failed("limits", "no inotify instances are available, so wireguard-go cannot start", remedy)
                : warning(
                        "limits",
                        "only one inotify instance is available, but wireguard-go needs two during a key rotation",
                        remedy);
    }

    /**
     * Checks that the kernel's neighbor (ARP) table is large enough. Each limit, keyed by sysctl name, must exceed the
     * number of nodes in this node's netmap, because it has no tunnel to any other.
     */
    static List<DiagnosticResult> checkNeighborLimits(int nodes, SortedMap<String, Integer> limits) {
        if (limits.isEmpty()) {
            return List.of();
        }
        String message = "the kernel's neighbor (ARP) table holds up to " + Collections.min(limits.values())
                + " entries; this host may need one for each of the " + nodes + " nodes in its netmap";
        String remedy = limits.entrySet().stream()
                .filter(limit -> limit.getValue() <= nodes)
                .map(limit -> " " + limit.getKey() + "=" + 2 * nodes)
                .collect(Collectors.joining());
        return List.of(remedy.isEmpty() ? ok("limits", message) : warning("limits", message, "sysctl -w" + remedy));
    }

    /** Checks the fill level of the connection tracking table. A limit of 0 means that it has none, or does not exist. */
    static List<DiagnosticResult> checkConnectionTracking(int count, int limit) {
        if (limit == 0) {
            return List.of();
        }
        String message = "the connection tracking table has " + count + " of " + limit + " entries";
        long percent = 100L * count / limit;
        if (percent < HIGH_CONNTRACK_PERCENT) {
            return List.of(ok("conntrack", message));
        }
        String remedy = "run 'sysctl -w " + CONNTRACK_MAX + "=" + 4L * limit
                + "' now and at every boot, or exempt this host's busiest ports with a notrack rule";
        String effect = " drops new connections, also outside the overlay";
        return List.of(
                percent < FULL_CONNTRACK_PERCENT
                        ? warning("conntrack", message + "; when it is full, this host" + effect, remedy)
                        : failed(
                                "conntrack",
                                message + ", so this host" + effect,
                                remedy + "; then run 'fabric doctor' again for the remaining checks"));
    }

    static boolean dropsConnections(DiagnosticResult finding) {
        return finding.check().equals("conntrack") && finding.severity() == DiagnosticResult.Severity.FAILED;
    }

    static DiagnosticResult checkDisk(Path directory, long freeBytes) {
        String message = freeBytes / (1 << 20) + " MiB free in " + directory;
        String remedy = "free up disk space or move the directory; a manager stops if it cannot write";
        if (freeBytes < MIN_FREE_BYTES) {
            return failed("disk", message, remedy);
        }
        return freeBytes < LOW_FREE_BYTES ? warning("disk", message, remedy) : ok("disk", message);
    }

    static List<DiagnosticResult> checkPermissions(List<FileMode> modes) {
        List<DiagnosticResult> findings = new ArrayList<>();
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
                findings.add(warning("permissions", mode.path() + " is accessible to other users", remedy));
            } else {
                String message = writable
                        ? mode.path() + " is writable by other users"
                        : mode.path() + " is readable by other users";
                findings.add(failed("permissions", message, remedy));
            }
        }
        return findings.isEmpty()
                ? List.of(ok("permissions", modes.size() + " files and directories are accessible only to their owner"))
                : findings;
    }
}
