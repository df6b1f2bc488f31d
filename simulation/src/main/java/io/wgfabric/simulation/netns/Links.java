package io.wgfabric.simulation.netns;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Lets the lines between hosts lose and delay packets; no host is told of it. Needs nft and tc. Thread-safe. */
public final class Links {
    /** A cut in one direction: {@code to} does not hear {@code from}. */
    public record Cut(LabHost from, LabHost to) {}

    /** All rules of a host are set at once, so that there is no moment with half of them. */
    private static final String RULES = """
        table ip lab-links
        delete table ip lab-links
        table ip lab-links {
          chain in { type filter hook input priority 0; %s }
          chain out { type filter hook output priority 0; %s }
        }
        """;

    /** Without netem in the kernel a slow line is a narrow one, where packets queue. */
    private static final String DELAY = "tc qdisc replace dev eth0 root netem delay 60ms 40ms"
            + " || tc qdisc replace dev eth0 root tbf rate 400kbit burst 16kb latency 400ms";

    private final Set<Cut> cuts = new HashSet<>();
    private final Set<LabHost> pulled = new HashSet<>();
    private final Set<LabHost> slow = new HashSet<>();

    /** Lets a sender wait for a dead machine after 64 KiB, and not only under a load that fills megabytes. */
    public static void shrinkBuffers(LabHost host) {
        host.sh("echo 4096 16384 65536 >/proc/sys/net/ipv4/tcp_wmem");
    }

    /** Lets a client make a new connection after some 3 s without an answer, so that its patience is not measured. */
    public static void giveUpSoon(LabHost host) {
        host.sh("echo 3 >/proc/sys/net/ipv4/tcp_retries2");
    }

    /** Pulls a host's cable behind a switch, or puts it back: until then it hears nobody, and nobody hears it. */
    public synchronized void pull(LabHost host, boolean out) {
        if (out ? pulled.add(host) : pulled.remove(host)) {
            apply(host);
        }
    }

    public synchronized void cut(List<Cut> more) {
        cuts.addAll(more);
        more.stream().map(Cut::to).distinct().forEach(this::apply);
    }

    public synchronized void heal(List<Cut> healed) {
        healed.forEach(cuts::remove);
        healed.stream().map(Cut::to).distinct().forEach(this::apply);
    }

    /** Lets a host's line delay packets and lose 8 % of them, or ends that. */
    public synchronized void slow(LabHost host, boolean on) {
        if (on ? slow.add(host) : slow.remove(host)) {
            apply(host);
            host.sh(on ? DELAY : "tc qdisc del dev eth0 root");
        }
    }

    private void apply(LabHost host) {
        StringBuilder in = new StringBuilder(pulled.contains(host) ? "iifname eth0 drop; " : "");
        cuts.stream()
                .filter(cut -> cut.to() == host)
                .forEach(cut -> in.append("ip saddr " + cut.from().address() + " drop; "));
        in.append(slow.contains(host) ? "numgen random mod 100 < 8 drop;" : "");
        host.nft(RULES.formatted(in, pulled.contains(host) ? "oifname eth0 drop;" : ""));
    }
}
