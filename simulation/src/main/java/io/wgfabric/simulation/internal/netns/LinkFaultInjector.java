package io.wgfabric.simulation.internal.netns;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Injects network faults between hosts. Partitions, packet loss and latency cause no link state change that the hosts
 * could detect. Requires nft and tc. Thread-safe.
 */
public final class LinkFaultInjector {
    /** A one-way partition in which {@code to} receives no packets from {@code from}. */
    public record BlockedLink(NamespaceTestHost from, NamespaceTestHost to) {}

    /** The nftables template that atomically replaces all of a host's packet-dropping rules. */
    private static final String RULES = """
        table ip lab-links
        delete table ip lab-links
        table ip lab-links {
          chain in { type filter hook input priority 0; %s }
          chain out { type filter hook output priority 0; %s }
        }
        """;

    /** The script that adds network latency. It uses netem, or a queuing rate limit if netem is missing. */
    private static final String DELAY_SCRIPT = "tc qdisc replace dev eth0 root netem delay 60ms 40ms"
            + " || tc qdisc replace dev eth0 root tbf rate 400kbit burst 16kb latency 400ms";

    private final Set<BlockedLink> blockedLinks = new HashSet<>();
    private final Set<NamespaceTestHost> isolatedHosts = new HashSet<>();
    private final Set<NamespaceTestHost> degradedHosts = new HashSet<>();

    /** Limits a host's TCP send buffers to 64 KiB. Writes to a dead host then block after only a little data. */
    public static void shrinkSendBuffers(NamespaceTestHost host) {
        host.sh("echo 4096 16384 65536 >/proc/sys/net/ipv4/tcp_wmem");
    }

    /** Shortens a host's TCP retransmission timeout to about 3 s. This keeps long timeouts out of the measurements. */
    public static void shortenTcpTimeout(NamespaceTestHost host) {
        host.sh("echo 3 >/proc/sys/net/ipv4/tcp_retries2");
    }

    /**
     * Sets whether all traffic to and from a host is dropped. The host's link stays up, as if a cable behind its switch
     * were unplugged.
     */
    public synchronized void setIsolated(NamespaceTestHost host, boolean isolated) {
        if (isolated ? isolatedHosts.add(host) : isolatedHosts.remove(host)) {
            apply(host);
        }
    }

    public synchronized void block(List<BlockedLink> links) {
        blockedLinks.addAll(links);
        links.stream().map(BlockedLink::to).distinct().forEach(this::apply);
    }

    public synchronized void unblock(List<BlockedLink> links) {
        links.forEach(blockedLinks::remove);
        links.stream().map(BlockedLink::to).distinct().forEach(this::apply);
    }

    /** Sets whether a host's link has added latency and 8% packet loss. */
    public synchronized void setDegraded(NamespaceTestHost host, boolean degraded) {
        if (degraded ? degradedHosts.add(host) : degradedHosts.remove(host)) {
            apply(host);
            host.sh(degraded ? DELAY_SCRIPT : "tc qdisc del dev eth0 root");
        }
    }

    private void apply(NamespaceTestHost host) {
        StringBuilder inputRules = new StringBuilder(isolatedHosts.contains(host) ? "iifname eth0 drop; " : "");
        blockedLinks.stream()
                .filter(link -> link.to() == host)
                .forEach(link -> inputRules.append("ip saddr " + link.from().address() + " drop; "));
        inputRules.append(degradedHosts.contains(host) ? "numgen random mod 100 < 8 drop;" : "");
        host.nft(RULES.formatted(inputRules, isolatedHosts.contains(host) ? "oifname eth0 drop;" : ""));
    }
}
