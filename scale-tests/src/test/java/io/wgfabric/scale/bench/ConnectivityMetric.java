package io.wgfabric.scale.bench;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A figure that {@link ConnectivityBenchmark} measures. An infinite sample means that no packet got through. */
enum ConnectivityMetric {
    IDLE_PACKETS("idle packets per peer and minute", Target.NO_HIGHER),
    IDLE_PACKETS_SMALL("idle packets per peer and minute, small cluster", null),
    IDLE_PACKETS_LARGE("idle packets per peer and minute, large cluster", null),
    IDLE_PACKETS_BRIDGED("idle packets per peer and minute, large cluster on one bridge", null),
    IDLE_KILOBYTES("idle kB per peer and minute", null),
    IDLE_PEER_CPU("idle CPU per peer, including wireguard-go, %", Target.NO_HIGHER),
    IDLE_PEER_MEMORY("idle RSS of an agent, MiB", null),
    IDLE_PRIVATE_MEMORY("idle private memory per peer, including wireguard-go, MiB", Target.NO_HIGHER),
    IDLE_MANAGER_PACKETS("idle packets per manager and minute", Target.NO_HIGHER),
    IDLE_MANAGER_CPU("idle CPU per manager, %", Target.NO_HIGHER),
    IDLE_MANAGER_MEMORY("idle RSS of a manager's JVM, MiB", Target.NO_HIGHER),
    LARGE_IDLE_CPU("large cluster: idle CPU of all nodes, %", Target.NO_HIGHER),
    LARGE_JOIN("large cluster: until all have joined, s", Target.NO_HIGHER),
    LARGE_JOIN_RATE("large cluster: peers that join per second", Target.NO_LOWER),
    LARGE_ROTATION("large cluster: one key rotation, s", Target.NO_HIGHER),
    LARGE_POLICY("large cluster: a policy reaches the last peer, s", Target.NO_HIGHER),
    CONCURRENT_START("peers started at once, until all are online, s", Target.NO_HIGHER),
    WAKE_CPU("CPU to wake one pair, both ends, ms", Target.NO_HIGHER),
    ALL_PAIRS("until all pairs have answered, s", Target.NO_HIGHER),
    LARGE_ALL_PAIRS("large cluster: until all pairs have answered, s", Target.NO_HIGHER),
    BUSY_CPU("all pairs active: CPU per peer and minute, including wireguard-go, s", Target.NO_HIGHER),
    BUSY_MEMORY("all pairs active: RSS of an agent, MiB", null),
    BUSY_PRIVATE_MEMORY("all pairs active: private memory per peer, including wireguard-go, MiB", Target.NO_HIGHER),
    RESTART("agent restart to first ping, s", Target.NO_HIGHER),
    OUTAGE_1("outage when the direct path dies, 1 packet/s, s", Target.atMost(3)),
    OUTAGE_5("outage when the direct path dies, 5 packets/s, s", Target.atMost(3)),
    OUTAGE_100("outage when the direct path dies, 100 packets/s, s", Target.atMost(3)),
    FIRST_PACKET_LAN("first packet to an idle peer on one LAN, s", Target.atMost(0.1)),
    FIRST_PACKET_NAT("first packet to an idle peer behind two NATs, s", Target.atMost(1)),
    UDP_RELAY("TCP through the UDP relay, Mbit/s", Target.NO_LOWER),
    TLS_RELAY_ONE("TCP with UDP blocked for one peer, Mbit/s", Target.NO_LOWER),
    TLS_RELAY_BOTH("TCP with UDP blocked for both peers, Mbit/s", Target.NO_LOWER);

    /** The range in which a figure, or its ratio to a reference figure, must lie. */
    record Target(String text, boolean relative, double min, double max) {
        /** A cost that must not grow. The margin is the usual difference between two rounds of the same build. */
        static final Target NO_HIGHER = new Target("<= 1.2 x", true, 0, 1.2);

        /** A throughput that must not fall, with the same margin. */
        static final Target NO_LOWER = new Target(">= 0.8 x", true, 0.8, Double.MAX_VALUE);

        static Target atMost(double max) {
            return new Target("<= " + max, false, 0, max);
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
