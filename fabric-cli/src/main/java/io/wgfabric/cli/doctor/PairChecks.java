package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.Finding.failed;
import static io.wgfabric.cli.doctor.Finding.ok;
import static io.wgfabric.cli.doctor.Finding.warning;

import io.wgfabric.core.wire.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Diagnoses connectivity between two nodes from what the managers know about them. All methods are pure functions. */
public final class PairChecks {
    /** The maximum lifetime of a WireGuard session (REJECT_AFTER_TIME). */
    private static final long MAX_SESSION_SECONDS = 180;

    private PairChecks() {}

    /**
     * One of the two nodes being diagnosed.
     *
     * @param node the response to {@code GET /v1/nodes/ID}
     * @param pairs the items of {@code GET /v1/nodes/ID/pairs}
     */
    public record PairMember(JsonNode node, JsonNode pairs) {
        private String name() {
            return node.path("name").asString();
        }

        private boolean isDevice() {
            return node.has("device");
        }

        private boolean isOnline() {
            return node.path("status").asString().equals("online");
        }

        private @Nullable JsonNode pairWith(PairMember other) {
            for (JsonNode pair : pairs) {
                if (pair.path("node").asString().equals(other.node().path("id").asString())) {
                    return pair;
                }
            }
            return null;
        }

        /** Describes the node's WireGuard port for use in firewall advice. */
        private String describePort() {
            return node.path("endpoints").path("mainPort").asInt() + "/udp on " + name();
        }
    }

    /** Checks both nodes and then, if both are online agents, the path between them in each direction. */
    public static List<Finding> diagnose(PairMember first, PairMember second) {
        List<Finding> findings = new ArrayList<>(List.of(checkNodeStatus(first), checkNodeStatus(second)));
        if (first.isOnline() && second.isOnline() && !first.isDevice() && !second.isDevice()) {
            findings.add(checkPath(first, second));
            findings.add(checkPath(second, first));
        }
        return findings;
    }

    private static Finding checkNodeStatus(PairMember member) {
        String status = member.node().path("status").asString();
        String message = member.name() + " is " + status + ", "
                + member.node().path("cause").asString();
        return switch (status) {
            case "online" ->
                message.contains(NodeInfo.NodeStatus.CLONED_CAUSE_PREFIX)
                        ? failed("node", message, "both copies lose packets until this is fixed")
                        : ok("node", member.name() + " is online");
            case "quarantined" -> failed("node", message, "fabric node release " + member.name());
            case "pending" -> failed("node", message, "fabric node approve " + member.name());
            default ->
                failed(
                        "node",
                        message,
                        member.isDevice()
                                ? "enable its tunnel, and allow the UDP port shown by"
                                        + " 'fabric device gateways' through firewalls"
                                : "start its agent or check the agent's log");
        };
    }

    private static Finding checkPath(PairMember from, PairMember to) {
        String direction = from.name() + " to " + to.name();
        JsonNode pair = from.pairWith(to);
        if (pair == null) {
            return warning("pair", from.name() + " has not reported on " + to.name() + " yet", "retry in a minute");
        }
        if (pair.path("path").asString().equals("relayed")) {
            return warning(
                    "pair",
                    direction + " is relayed through " + pair.path("via").asString("a hub"),
                    "for a direct path, allow " + from.describePort() + " or " + to.describePort()
                            + " through firewalls and NATs");
        }
        long handshakeAge = pair.path("handshakeSeconds").asLong(Long.MAX_VALUE);
        return handshakeAge <= MAX_SESSION_SECONDS
                ? ok("pair", direction + " is direct, last handshake " + handshakeAge + " s ago")
                : failed(
                        "pair",
                        direction + " has no WireGuard session",
                        "allow " + to.describePort()
                                + " through firewalls, or make a node that both can reach a hub: fabric node hub");
    }
}
