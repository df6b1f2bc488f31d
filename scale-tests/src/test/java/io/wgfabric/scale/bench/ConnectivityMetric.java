package io.wgfabric.scale.bench;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A figure that {@link ConnectivityBenchmark} measures. An infinite sample means that no packet got through. */
enum ConnectivityMetric {
    IDLE_PACKETS("idle packets per peer and minute", Target.ratioAtMost(1)),
    IDLE_PACKETS_SMALL("idle packets per peer and minute, small cluster", null),
    IDLE_PACKETS_LARGE("idle packets per peer and minute, large cluster", null),
    IDLE_PACKETS_BRIDGED("idle packets per peer and minute, large cluster on one bridge", null),
    IDLE_KILOBYTES("idle kB per peer and minute", null),
    IDLE_PEER_CPU("idle CPU per peer, including wireguard-go, %", Target.ratioAtMost(1)),
    IDLE_PEER_MEMORY("idle RSS of a peer's JVM, MiB", null),
    IDLE_MANAGER_CPU("idle CPU per manager, %", Target.ratioAtMost(1)),
    IDLE_MANAGER_MEMORY("idle RSS of a manager's JVM, MiB", Target.ratioAtMost(1)),
    LARGE_IDLE_CPU("large cluster: idle CPU of all nodes, %", Target.ratioAtMost(1)),
    LARGE_JOIN("large cluster: until all have joined, s", Target.ratioAtMost(1)),
    LARGE_ROTATION("large cluster: one key rotation, s", Target.ratioAtMost(1)),
    LARGE_POLICY("large cluster: a policy reaches the last peer, s", Target.ratioAtMost(1)),
    CONCURRENT_START("peers started at once, until all are online, s", Target.ratioAtMost(1)),
    WAKE_CPU("CPU to wake one pair, both ends, ms", Target.ratioAtMost(0.25)),
    ALL_PAIRS("until all pairs have answered, s", Target.ratioAtMost(0.5)),
    LARGE_ALL_PAIRS("large cluster: until all pairs have answered, s", Target.ratioAtMost(0.25)),
    BUSY_CPU("all pairs active: CPU per peer and minute, including wireguard-go, s", Target.ratioAtMost(0.55)),
    BUSY_MEMORY("all pairs active: RSS of a peer's JVM, MiB", null),
    BUSY_PRIVATE_MEMORY(
            "all pairs active: private memory per peer, including wireguard-go, MiB", Target.ratioAtMost(0.75)),
    RESTART("agent restart to first ping, s", Target.ratioAtMost(0.65)),
    OUTAGE_1("outage when the direct path dies, 1 packet/s, s", Target.atMost(3)),
    OUTAGE_5("outage when the direct path dies, 5 packets/s, s", Target.atMost(3)),
    OUTAGE_100("outage when the direct path dies, 100 packets/s, s", Target.atMost(3)),
    FIRST_PACKET_LAN("first packet to an idle peer on one LAN, s", Target.atMost(0.1)),
    FIRST_PACKET_NAT("first packet to an idle peer behind two NATs, s", Target.atMost(1)),
    UDP_RELAY("TCP through the UDP relay, Mbit/s", Target.ratioAtLeast(1)),
    TLS_RELAY_ONE("TCP with UDP blocked for one peer, Mbit/s", Target.ratioAtLeast(1)),
    TLS_RELAY_BOTH("TCP with UDP blocked for both peers, Mbit/s", Target.ratioAtLeast(1));

    /** The range in which a figure, or its ratio to a reference figure, must lie. */
    record Target(String text, boolean relative, double min, double max) {
        static Target atMost(double max) {
            return new Target("<= " + max, false, 0, max);
        }

        static Target ratioAtMost(double max) {
            return new Target("<= " + max + " x", true, 0, max);
        }

        static Target ratioAtLeast(double min) {
            return new Target(">= " + min + " x", true, min, Double.MAX_VALUE);
        }

        /** Returns "met" or "missed", or "-" if a figure is missing. */
        String verdict(double figure, double reference) {
            double value = relative ? figure / reference : figure;
            if (Double.isNaN(value)) {
                return "-";
            }
            return value >= min && value <= max ? "met" : "missed";
        }
    }

    static final List<ConnectivityMetric> OUTAGES = List.of(OUTAGE_1, OUTAGE_5, OUTAGE_100);
    static final Target WORST_OUTAGE = Target.atMost(5);

    /** The target for the idle packets at another cluster size, relative to {@link #IDLE_PACKETS} of the same build. */
    static final Target SIZE_INDEPENDENCE = new Target("0.8 to 1.2 x", true, 0.8, 1.2);

    final String label;

    @SuppressWarnings("ImmutableEnumChecker") // a record of immutable values
    final @Nullable Target target;

    ConnectivityMetric(String label, @Nullable Target target) {
        this.label = label;
        this.target = target;
    }
}
