package io.wgfabric.agent.internal.metrics;

import static io.wgfabric.agent.internal.TestFixtures.mainOnly;
import static io.wgfabric.agent.internal.TestFixtures.testKey;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.agent.internal.firewall.DropReason;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.PublicKey;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {
    private static final Instant NOW = Instant.ofEpochSecond(1_700_000_000);

    private static NodeMetrics metrics(String backend, PeerStats stats, boolean withTimestamps) {
        return new NodeMetrics(
                "0.1.9",
                backend,
                false,
                stats,
                new TrafficCounter.ByteTotals(4_000_000_000L, 7),
                new StateVersion(2, new Revision(9)),
                withTimestamps ? NOW.minusSeconds(3600) : null,
                withTimestamps ? NOW.minusSeconds(2) : null,
                NOW.plusSeconds(86_400),
                1,
                3,
                5,
                Map.of(DropReason.POLICY, 11L),
                NOW);
    }

    private static Map<String, String> samples(NodeMetrics metrics) {
        return metrics.text()
                .lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.substring("fabric_agent_".length()))
                .collect(Collectors.toMap(
                        line -> line.substring(0, line.lastIndexOf(' ')),
                        line -> line.substring(line.lastIndexOf(' ') + 1)));
    }

    @Test
    void exportsEachMetricOnce() {
        PeerStats stats = new PeerStats(
                2,
                null,
                List.of(
                        TunnelStatus.direct(NodeId.of(1), 12L),
                        TunnelStatus.direct(NodeId.of(2), 90L),
                        TunnelStatus.direct(NodeId.of(3), null),
                        TunnelStatus.viaHub(NodeId.of(4), NodeId.of(1)),
                        TunnelStatus.relayed(NodeId.of(5), NodeId.of(1), RelayTransport.TLS)),
                6);

        assertEquals(
                Map.ofEntries(
                        Map.entry("dropped_packets_total{reason=\"policy\"}", "11"),
                        Map.entry("dropped_packets_total{reason=\"external\"}", "0"),
                        Map.entry("dropped_packets_total{reason=\"unrouted\"}", "0"),
                        Map.entry("info{version=\"0.1.9\",backend=\"kernel 6.1\"}", "1"),
                        Map.entry("quarantined", "0"),
                        Map.entry("peers{path=\"direct\"}", "2"),
                        Map.entry("peers{path=\"relayed\"}", "1"),
                        Map.entry("peers{path=\"hub\"}", "1"),
                        Map.entry("peers{path=\"unreachable\"}", "1"),
                        Map.entry("peers{path=\"idle\"}", "6"),
                        Map.entry("active_peers", "2"),
                        Map.entry("oldest_handshake_timestamp_seconds", "1699999910"),
                        Map.entry("received_bytes_total", "4000000000"),
                        Map.entry("sent_bytes_total", "7"),
                        Map.entry("netmap_epoch", "2"),
                        Map.entry("netmap_revision", "9"),
                        Map.entry("netmap_received_timestamp_seconds", "1699996400"),
                        Map.entry("netmap_rejections_total", "1"),
                        Map.entry("last_contact_timestamp_seconds", "1699999998"),
                        Map.entry("watch_streams_total", "5"),
                        Map.entry("key_rotations_total", "3"),
                        Map.entry("certificate_expiry_timestamp_seconds", "1700086400")),
                samples(metrics("kernel 6.1", stats, true)));
    }

    @Test
    void omitsAbsentValues() {
        Map<String, String> values = samples(metrics("kernel", PeerStats.NONE, false));

        assertEquals("0", values.get("peers{path=\"direct\"}"));
        for (String name : List.of("oldest_handshake", "netmap_received", "last_contact")) {
            assertFalse(values.containsKey(name + "_timestamp_seconds"), name);
        }
    }

    @Test
    void escapesLabelValues() {
        assertEquals(
                "1",
                samples(metrics("a\"} 2\n\\b", PeerStats.NONE, false))
                        .get("info{version=\"0.1.9\",backend=\"a\\\"} 2\\n\\\\b\"}"));
    }

    private static long totalAfter(TrafficCounter counter, Map<Integer, Long> received) {
        Map<PublicKey, ObservedPeerState> peers = received.entrySet().stream()
                .collect(Collectors.toMap(
                        entry -> testKey(entry.getKey()),
                        entry -> new ObservedPeerState(Set.of(), null, 0, null, entry.getValue(), 0)));
        return counter.update(mainOnly(null, peers)).received();
    }

    @Test
    void byteCountersNeverDecreaseWhenPeersLeave() {
        TrafficCounter counter = new TrafficCounter();

        assertEquals(0, totalAfter(counter, Map.of(1, 1000L, 2, 50L)), "the first sample only sets the baseline");
        assertEquals(7, totalAfter(counter, Map.of(1, 1002L, 2, 55L)));
        assertEquals(7, totalAfter(counter, Map.of(2, 55L)), "total after node 1 is removed");
        assertEquals(27, totalAfter(counter, Map.of(2, 55L, 3, 20L)), "total after node 3 is added");
        assertEquals(30, totalAfter(counter, Map.of(2, 3L, 3, 20L)), "total after the entry of node 2 is recreated");
    }
}
