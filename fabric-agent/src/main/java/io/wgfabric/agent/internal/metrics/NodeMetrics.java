package io.wgfabric.agent.internal.metrics;

import io.wgfabric.agent.internal.firewall.DropReason;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.net.TunnelPath;
import io.wgfabric.api.internal.net.TunnelStatus;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the node's metrics that renders in the Prometheus text format. Times are exported as timestamps rather
 * than ages, so they stay correct as the text gets older. Absent values are omitted.
 *
 * @param backend the WireGuard implementation
 * @param stats {@link PeerStats#NONE} while the node has no tunnels
 * @param traffic the bytes exchanged with peers since the agent started
 * @param rotations the number of main key changes
 * @param streams the number of watch streams opened
 * @param drops the number of packets that the packet filter has dropped
 */
public record NodeMetrics(
        String version,
        String backend,
        boolean quarantined,
        PeerStats stats,
        TrafficCounter.ByteTotals traffic,
        StateVersion applied,
        @Nullable Instant netmapReceivedAt,
        @Nullable Instant lastContact,
        Instant certificateExpiry,
        long rejectedNetmaps,
        long rotations,
        long streams,
        Map<DropReason, Long> drops,
        Instant now) {
    /** Returns the metrics as newline-terminated lines. The number of lines is independent of the mesh size. */
    public String text() {
        MetricsText out = new MetricsText();
        out.header("info", "gauge", "Agent version and WireGuard backend");
        out.sample("info{version=\"" + escape(version) + "\",backend=\"" + escape(backend) + "\"}", 1);
        out.gauge(
                "quarantined",
                "1 if this node is quarantined and its tunnels are down, otherwise 0",
                quarantined ? 1 : 0);
        appendPeerMetrics(out);
        out.counter("received_bytes_total", "Total bytes received from peers over WireGuard", traffic.received());
        out.counter("sent_bytes_total", "Total bytes sent to peers over WireGuard", traffic.sent());
        out.header(
                "dropped_packets_total",
                "counter",
                "Total packets dropped by the packet filter, by reason: policy (no rule allows them),"
                        + " external (sent from outside the overlay) or unrouted (this node does not serve the destination)");
        for (DropReason reason : DropReason.values()) {
            out.sample("dropped_packets_total{reason=\"" + reason.label() + "\"}", drops.getOrDefault(reason, 0L));
        }
        out.gauge("netmap_epoch", "Cluster epoch, which increases with each disaster recovery", applied.epoch());
        long revision = applied.revision().number();
        out.gauge("netmap_revision", "Revision of the network configuration that this node has applied", revision);
        out.timestamp("netmap_received", "Unix time at which the latest netmap was received", netmapReceivedAt);
        out.counter(
                "netmap_rejections_total", "Total netmaps rejected because they failed verification", rejectedNetmaps);
        out.timestamp("last_contact", "Unix time of the last successful contact with a manager", lastContact);
        out.counter("watch_streams_total", "Total connections opened to receive netmap updates", streams);
        out.counter("key_rotations_total", "Total WireGuard key rotations", rotations);
        out.timestamp("certificate_expiry", "Unix time at which the node certificate expires", certificateExpiry);
        return out.lines.toString();
    }

    private void appendPeerMetrics(MetricsText out) {
        List<TunnelStatus> reports = stats.reports();
        List<Long> handshakeAges = reports.stream()
                .map(TunnelStatus::handshakeSeconds)
                .filter(Objects::nonNull)
                .toList();
        out.header("peers", "gauge", "Number of peers by path: idle, direct, relayed, hub or unreachable");
        for (TunnelPath path : TunnelPath.values()) {
            long count = path == TunnelPath.IDLE
                    ? stats.idlePeers()
                    : reports.stream().filter(pair -> pair.path() == path).count();
            out.sample("peers{path=\"" + path.text() + "\"}", count);
        }
        out.gauge("active_peers", "Number of peers with a handshake in the last three minutes", stats.livePeers());
        out.timestamp(
                "oldest_handshake",
                "Unix time of the last handshake with the direct peer that has gone longest without one",
                handshakeAges.isEmpty() ? null : now.minusSeconds(Collections.max(handshakeAges)));
    }

    private static final class MetricsText {
        final StringBuilder lines = new StringBuilder();

        void timestamp(String name, String help, @Nullable Instant time) {
            if (time != null) {
                gauge(name + "_timestamp_seconds", help, time.getEpochSecond());
            }
        }

        void gauge(String name, String help, long value) {
            header(name, "gauge", help);
            sample(name, value);
        }

        void counter(String name, String help, long value) {
            header(name, "counter", help);
            sample(name, value);
        }

        void header(String name, String type, String help) {
            lines.append("# HELP fabric_agent_" + name + " " + help + "\n");
            lines.append("# TYPE fabric_agent_" + name + " " + type + "\n");
        }

        void sample(String nameAndLabels, long value) {
            lines.append("fabric_agent_" + nameAndLabels + " " + value + "\n");
        }
    }

    private static String escape(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
