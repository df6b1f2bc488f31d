package io.wgfabric.javalin.doctor;

import static io.wgfabric.javalin.doctor.Finding.failed;
import static io.wgfabric.javalin.doctor.Finding.ok;
import static io.wgfabric.javalin.doctor.Finding.warning;

import io.wgfabric.agent.wireguard.WireGuardBackends;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;

/** Checks what a machine needs for any node. Pure. */
final class HostChecks {
    /** The least free disk space, in bytes. A snapshot of a large cluster still fits into it, beside its log. */
    static final long LEAST_FREE = 100L << 20;

    static final long LITTLE_FREE = 500L << 20;

    /** The instances of inotify that a node needs: it has two interfaces while its keys rotate. */
    static final int WATCHERS = 2;

    private static final Set<PosixFilePermission> OTHERS =
            EnumSet.range(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_EXECUTE);
    private static final Set<PosixFilePermission> CHANGES =
            EnumSet.of(PosixFilePermission.GROUP_WRITE, PosixFilePermission.OTHERS_WRITE);

    /** The version that wireguard-go with segmentation offloads tells, also the one that Debian calls 0.0.20231211. */
    private static final String WITH_OFFLOADS = "v0.0.20230223";

    private HostChecks() {}

    /** A file or folder and its access rights. */
    record Mode(Path path, boolean folder, Set<PosixFilePermission> rights) {}

    /** @param tunnel whether the node is to have a tunnel */
    static Finding rights(Rights have, boolean tunnel) {
        if (!tunnel) {
            return ok("root", "a manager without a tunnel needs no right of the system");
        }
        if (have.netAdmin()) {
            return ok("root", have.user() == 0 ? "this is root" : "user " + have.user() + " may make interfaces");
        }
        return have.user() == 0
                ? failed(
                        "root",
                        "root may not make interfaces here (CAP_NET_ADMIN)",
                        "give the container that right, with --cap-add NET_ADMIN")
                : failed(
                        "root", "this is user " + have.user() + ", not root", "repeat it as root, and run the node so");
    }

    static List<Finding> programs(WireGuardBackends.HostCapabilities means) {
        List<Finding> found = new ArrayList<>();
        found.add(
                means.hasIp()
                        ? ok("ip", "installed")
                        : failed("ip", "the program ip is not installed", "install the package iproute2"));
        if (means.hasWg()) {
            found.add(ok("wg", "installed"));
        } else if (means.hasKernelSupport()) {
            found.add(failed("wg", "the program wg is not installed", "install the package wireguard-tools"));
        } else {
            found.add(warning(
                    "wg",
                    "the program wg is not installed, so nobody can look at the interface",
                    "install the package wireguard-tools"));
        }
        found.addAll(wireGuard(means));
        return found;
    }

    private static List<Finding> wireGuard(WireGuardBackends.HostCapabilities means) {
        if (means.hasKernelSupport()) {
            return List.of(ok("wireguard", "the kernel has it"));
        }
        Finding program = means.hasUserspace()
                ? userspace(means)
                : failed(
                        "wireguard",
                        "the kernel has none, and " + means.implementation() + " is not installed",
                        "modprobe wireguard, or install the package wireguard-go");
        Finding device = means.hasTun()
                ? ok("tun", "/dev/net/tun is there")
                : failed("tun", "/dev/net/tun is missing", "modprobe tun; for a container, --device /dev/net/tun");
        return List.of(program, device);
    }

    private static Finding userspace(WireGuardBackends.HostCapabilities means) {
        boolean known = means.version().matches("v0\\.0\\.\\d{8}");
        boolean old = means.version().compareTo(WITH_OFFLOADS) < 0;
        boolean needsOld = means.hasIpv6() || means.hasSecondaryAddress();
        if (known && old && !needsOld) {
            return warning(
                    "wireguard",
                    "wireguard-go " + means.version() + " carries a fifth of what a newer one does",
                    "on Debian 12 add its backports, 'apt install -t bookworm-backports wireguard-go', and reboot");
        }
        if (known && !old && needsOld) {
            String fault = means.hasIpv6()
                    ? " loses packets to peers on IPv6 while it has others on IPv4"
                    : " answers from this host's first address, also if it was asked at another one";
            return warning(
                    "wireguard",
                    "wireguard-go " + means.version() + fault,
                    "modprobe wireguard, or install that of Debian 12 itself under the name "
                            + WireGuardBackends.WIREGUARD_GO_2022);
        }
        return ok("wireguard", means.implementation() + " does it, since the kernel has none");
    }

    /**
     * Checks the offloads of an interface by which a router or an exit node forwards. With them the kernel keeps UDP
     * packets together that it forwards, as it does those of TCP.
     *
     * @param features what {@code ethtool -k} prints; nothing is said of an interface that cannot do it
     */
    static List<Finding> offloads(String link, String features) {
        List<String> lines = features.lines().toList();
        boolean slow = lines.contains("rx-udp-gro-forwarding: off") || lines.contains("rx-gro-list: on");
        return slow && lines.contains("generic-receive-offload: on")
                ? List.of(warning(
                        "offloads",
                        link + " forwards UDP packet by packet, which costs this router throughput",
                        "ethtool -K " + link + " rx-udp-gro-forwarding on rx-gro-list off, now and at each boot"))
                : List.of();
    }

    /**
     * Checks the limit of inotify: each {@code wireguard-go} needs an instance, and ends at once if its user has none
     * left.
     *
     * @param free how many of {@link #WATCHERS} this user could have
     */
    static Finding watchers(int free) {
        if (free >= WATCHERS) {
            return ok("limits", "there are instances of inotify for wireguard-go");
        }
        String mend = "raise the limit of all that this user runs: sysctl -w fs.inotify.max_user_instances=1024";
        return free == 0
                ? failed("limits", "no instance of inotify is left, so wireguard-go cannot start", mend)
                : warning("limits", "one instance of inotify is left, and two are needed while keys rotate", mend);
    }

    /**
     * Checks the kernel's limits of neighbours. Beyond them it drops packets while it makes room.
     *
     * @param limits by the names of the settings; nothing is said where there are none
     */
    static List<Finding> neighbours(int nodes, SortedMap<String, Integer> limits) {
        if (limits.isEmpty()) {
            return List.of();
        }
        String found = nodes + " nodes, and the kernel keeps " + Collections.min(limits.values()) + " neighbours";
        String mend = limits.entrySet().stream()
                .filter(limit -> limit.getValue() <= nodes)
                .map(limit -> " " + limit.getKey() + "=" + 2 * nodes)
                .collect(Collectors.joining());
        return List.of(mend.isEmpty() ? ok("limits", found) : warning("limits", found, "sysctl -w" + mend));
    }

    /** @param free the space that the current user may fill, in bytes */
    static Finding disk(Path folder, long free) {
        String found = free / (1 << 20) + " MiB are free for " + folder;
        String mend = "free the disk, or move the folder; a manager stops when it cannot write";
        if (free < LEAST_FREE) {
            return failed("disk", found, mend);
        }
        return free < LITTLE_FREE ? warning("disk", found, mend) : ok("disk", found);
    }

    /** Checks that only their owner can read and change these files and folders. */
    static List<Finding> modes(List<Mode> modes) {
        List<Finding> found = new ArrayList<>();
        for (Mode mode : modes) {
            Set<PosixFilePermission> open = EnumSet.copyOf(OTHERS);
            open.retainAll(mode.rights());
            if (open.isEmpty()) {
                continue;
            }
            String mend = "chmod " + (mode.folder() ? "700 " : "600 ") + mode.path();
            boolean changes = CHANGES.stream().anyMatch(open::contains);
            if (mode.folder() && !changes) {
                // This is only a warning: the files in the folder have rights of their own, and a volume often comes
                // like this.
                found.add(warning("rights", "others may look into " + mode.path(), mend));
            } else {
                found.add(failed("rights", "others may " + (changes ? "change " : "read ") + mode.path(), mend));
            }
        }
        return found.isEmpty()
                ? List.of(ok("rights", modes.size() + " files and folders, for their owner alone"))
                : found;
    }
}
