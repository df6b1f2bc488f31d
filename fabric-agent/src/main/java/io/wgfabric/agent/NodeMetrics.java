package io.wgfabric.agent;

import io.wgfabric.api.StateVersion;
import io.wgfabric.core.wire.PairReport;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of a node in the text format of Prometheus. Times are given as such and not as ages, so that they are
 * right however old the text is. A value that does not exist is left out.
 *
 * @param backend what the tunnel is made with
 * @param vitals {@link Vitals#NONE} while the node has no tunnels
 * @param carried the bytes that its pairs carried since the agent started
 * @param configured when it got its newest configuration
 * @param heard when a manager last heard this node
 * @param refused how many configurations were refused
 * @param rotations how often its main key was changed
 * @param streams how many watch streams were opened
 */
record NodeMetrics(
        String version,
        String backend,
        boolean quarantined,
        Vitals vitals,
        ByteCounts.Sum carried,
        StateVersion applied,
        @Nullable Instant configured,
        @Nullable Instant heard,
        Instant certificateExpires,
        long refused,
        long rotations,
        long streams,
        Instant now) {
    private static final String GAUGE = "gauge";
    private static final String COUNTER = "counter";

    /** Returns lines that end with a line feed. Their number does not depend on the size of the mesh. */
    String text() {
        StringBuilder out = new StringBuilder();
        head(out, "info", GAUGE, "Versions of the agent and of its WireGuard");
        out.append("fabric_agent_info{version=\"").append(escaped(version));
        out.append("\",backend=\"").append(escaped(backend)).append("\"} 1\n");
        one(out, "quarantined", GAUGE, "1 while this node is shut out and has no tunnels", quarantined ? 1 : 0);
        pairs(out);
        one(
                out,
                "received_bytes_total",
                COUNTER,
                "Bytes that came over WireGuard from other nodes",
                carried.received());
        one(out, "sent_bytes_total", COUNTER, "Bytes that went over WireGuard to other nodes", carried.sent());
        one(out, "configuration_epoch", GAUGE, "The epoch of the configuration in use", applied.epoch());
        one(
                out,
                "configuration_revision",
                GAUGE,
                "The revision of the configuration in use",
                applied.revision().number());
        moment(out, "configuration", "When the newest configuration came", configured);
        one(out, "configuration_refusals_total", COUNTER, "Configurations that were not believed", refused);
        moment(out, "heard", "When a manager last heard this node", heard);
        one(out, "streams_total", COUNTER, "Watch streams that were opened; all but the first are reconnects", streams);
        one(out, "rotations_total", COUNTER, "Changes of the node's WireGuard keys", rotations);
        moment(out, "certificate_expiry", "When the node's certificate expires", certificateExpires);
        return out.toString();
    }

    private void pairs(StringBuilder out) {
        long relayed =
                vitals.pairs().stream().filter(pair -> pair.via() != null).count();
        long direct = vitals.pairs().stream()
                .filter(pair -> pair.handshakeSeconds() != null)
                .count();
        head(out, "pairs", GAUGE, "Pairs with other nodes by their path; none has not shaken hands yet");
        labelled(out, "direct", direct);
        labelled(out, "relayed", relayed);
        labelled(out, "none", vitals.pairs().size() - direct - relayed);
        one(out, "sessions", GAUGE, "Pairs that shook hands within the last three minutes", vitals.livePeers());
        Instant oldest = vitals.pairs().stream()
                .map(PairReport::handshakeSeconds)
                .filter(Objects::nonNull)
                .max(Long::compare)
                .map(now::minusSeconds)
                .orElse(null);
        moment(out, "oldest_handshake", "The last handshake of the direct pair that had none for the longest", oldest);
    }

    private static void labelled(StringBuilder out, String path, long count) {
        out.append("fabric_agent_pairs{path=\"")
                .append(path)
                .append("\"} ")
                .append(count)
                .append('\n');
    }

    private static void moment(StringBuilder out, String name, String help, @Nullable Instant at) {
        if (at != null) {
            one(out, name + "_timestamp_seconds", GAUGE, help, at.getEpochSecond());
        }
    }

    private static void one(StringBuilder out, String name, String type, String help, long value) {
        head(out, name, type, help);
        out.append("fabric_agent_").append(name).append(' ').append(value).append('\n');
    }

    private static void head(StringBuilder out, String name, String type, String help) {
        out.append("# HELP fabric_agent_").append(name).append(' ').append(help).append('\n');
        out.append("# TYPE fabric_agent_").append(name).append(' ').append(type).append('\n');
    }

    private static String escaped(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
