package io.wgfabric.agent.metrics;

import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.node.TunnelReport;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the node's metrics that renders in the Prometheus text format. Times are exported as timestamps rather
 * than ages, so they stay correct as the text gets older. Absent values are omitted.
 *
 * @param backend the WireGuard implementation
 * @param stats {@link PeerStats#NONE} while the node has no tunnels
 * @param traffic the bytes exchanged with peers since the agent started
 * @param netmapReceivedAt when the latest netmap was received
 * @param lastContact the time of the last contact with a manager
 * @param rejectedNetmaps the number of rejected netmaps
 * @param rotations the number of main key changes
 * @param streams the number of watch streams opened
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
        Instant now) {
    private static final String GAUGE = "gauge";
    private static final String COUNTER = "counter";

    /** Returns the metrics as newline-terminated lines. The number of lines is independent of the mesh size. */
    public String text() {
        StringBuilder out = new StringBuilder();
        appendHeader(out, "info", GAUGE, "Agent version and WireGuard backend");
        out.append("fabric_agent_info{version=\"").append(escape(version));
        out.append("\",backend=\"").append(escape(backend)).append("\"} 1\n");
        appendMetric(
                out,
                "quarantined",
                GAUGE,
                "1 if this node is quarantined and its tunnels are down, otherwise 0",
                quarantined ? 1 : 0);
        appendPeerMetrics(out);
        appendMetric(
                out,
                "received_bytes_total",
                COUNTER,
                "Total bytes received from peers over WireGuard",
                traffic.received());
        appendMetric(out, "sent_bytes_total", COUNTER, "Total bytes sent to peers over WireGuard", traffic.sent());
        appendMetric(
                out,
                "netmap_epoch",
                GAUGE,
                "Epoch of the applied netmap; increases with each disaster recovery or restore of the cluster",
                applied.epoch());
        appendMetric(
                out,
                "netmap_revision",
                GAUGE,
                "Revision of the applied netmap",
                applied.revision().number());
        appendTimestamp(out, "netmap_received", "Unix time at which the latest netmap was received", netmapReceivedAt);
        appendMetric(
                out,
                "netmap_rejections_total",
                COUNTER,
                "Total netmaps rejected because they failed verification",
                rejectedNetmaps);
        appendTimestamp(out, "last_contact", "Unix time of the last successful contact with a manager", lastContact);
        appendMetric(
                out,
                "watch_streams_total",
                COUNTER,
                "Total watch streams opened to managers to receive configuration updates, including reconnects",
                streams);
        appendMetric(out, "key_rotations_total", COUNTER, "Total WireGuard key rotations", rotations);
        appendTimestamp(
                out, "certificate_expiry", "Unix time at which the node certificate expires", certificateExpiry);
        return out.toString();
    }

    private void appendPeerMetrics(StringBuilder out) {
        long relayed =
                stats.reports().stream().filter(pair -> pair.via() != null).count();
        long direct = stats.reports().stream()
                .filter(pair -> pair.handshakeSeconds() != null)
                .count();
        appendHeader(out, "peers", GAUGE, "Number of peers by path: direct, relayed, or none (no handshake yet)");
        appendPeerCount(out, "direct", direct);
        appendPeerCount(out, "relayed", relayed);
        appendPeerCount(out, "none", stats.reports().size() - direct - relayed);
        appendMetric(
                out,
                "active_peers",
                GAUGE,
                "Number of peers with a handshake in the last three minutes",
                stats.livePeers());
        Instant oldest = stats.reports().stream()
                .map(TunnelReport::handshakeSeconds)
                .filter(Objects::nonNull)
                .max(Long::compare)
                .map(now::minusSeconds)
                .orElse(null);
        appendTimestamp(
                out,
                "oldest_handshake",
                "Unix time of the last handshake with the direct peer that has gone longest without one",
                oldest);
    }

    private static void appendPeerCount(StringBuilder out, String path, long count) {
        out.append("fabric_agent_peers{path=\"")
                .append(path)
                .append("\"} ")
                .append(count)
                .append('\n');
    }

    private static void appendTimestamp(StringBuilder out, String name, String help, @Nullable Instant time) {
        if (time != null) {
            appendMetric(out, name + "_timestamp_seconds", GAUGE, help, time.getEpochSecond());
        }
    }

    private static void appendMetric(StringBuilder out, String name, String type, String help, long value) {
        appendHeader(out, name, type, help);
        out.append("fabric_agent_").append(name).append(' ').append(value).append('\n');
    }

    private static void appendHeader(StringBuilder out, String name, String type, String help) {
        out.append("# HELP fabric_agent_").append(name).append(' ').append(help).append('\n');
        out.append("# TYPE fabric_agent_").append(name).append(' ').append(type).append('\n');
    }

    private static String escape(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
