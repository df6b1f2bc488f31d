package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticResult.failed;
import static io.wgfabric.cli.doctor.DiagnosticResult.ok;
import static io.wgfabric.cli.doctor.DiagnosticResult.warning;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.core.wire.ApiResponses.PairInfo;
import io.wgfabric.core.wire.ApiResponses.PolicyExplanation;
import io.wgfabric.core.wire.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses connectivity between two nodes. It uses the node data that the managers hold. All methods are pure
 * functions.
 */
final class NodeConnectivityChecks {
    /** The maximum lifetime of a WireGuard session (REJECT_AFTER_TIME). */
    private static final long MAX_SESSION_SECONDS = 180;

    private NodeConnectivityChecks() {}

    /** One of the two nodes being diagnosed. {@code pairs} lists the tunnels that the node reports. */
    public record DiagnosedNode(NodeInfo node, List<PairInfo> pairs) {
        private String name() {
            return node.name().text();
        }

        private boolean isDevice() {
            return node.device() != null;
        }

        private boolean isOnline() {
            return node.standing().status().equals("online");
        }

        private @Nullable PairInfo pairWith(DiagnosedNode other) {
            return pairs.stream()
                    .filter(pair -> pair.node().equals(other.node().id()))
                    .findFirst()
                    .orElse(null);
        }

        private String describePort() {
            return node.endpoints().mainPort() + "/udp on " + name();
        }
    }

    /**
     * Diagnoses the connectivity between two nodes. Checks each node's status first. If both are online agents, also
     * checks the path in each direction.
     */
    public static List<DiagnosticResult> diagnose(DiagnosedNode first, DiagnosedNode second) {
        List<DiagnosticResult> findings = new ArrayList<>(List.of(checkNodeStatus(first), checkNodeStatus(second)));
        if (first.isOnline() && second.isOnline() && !first.isDevice() && !second.isDevice()) {
            findings.add(checkPath(first, second));
            findings.add(checkPath(second, first));
        }
        return findings;
    }

    private static DiagnosticResult checkNodeStatus(DiagnosedNode member) {
        String status = member.node().standing().status();
        String cause = member.node().standing().cause();
        String message = member.name() + " is " + status + " (" + cause + ")";
        String cloneRemedy = "this node is running on two hosts at once; stop the agent on one of them";
        String offlineRemedy = member.isDevice()
                ? "turn on the tunnel in the device's WireGuard app, and check"
                        + " that no firewall blocks its UDP port"
                : "check the log on " + member.name() + ", or start the node there: fabric "
                        + (member.node().role().equals(NodeRole.MGMT.text()) ? "server run" : "peer run");
        return switch (status) {
            case "online" ->
                message.contains(NodeInfo.NodeStatus.CLONED_CAUSE_PREFIX)
                        ? failed("node", message, cloneRemedy)
                        : ok("node", member.name() + " is online");
            case "quarantined" -> NodeHealthChecks.quarantined(member.name(), cause);
            case "pending" -> failed("node", message, "fabric node approve " + member.name());
            default -> failed("node", message, offlineRemedy);
        };
    }

    private static DiagnosticResult checkPath(DiagnosedNode from, DiagnosedNode to) {
        PairInfo pair = from.pairWith(to);
        if (pair == null) {
            return warning(
                    "pair",
                    from.name() + " has not reported on its tunnel to " + to.name() + " yet",
                    "retry in a minute");
        }
        if (pair.path().equals("relayed")) {
            if (from.pairs().stream().anyMatch(other -> other.name().equals(pair.via()) && !hasSession(other))) {
                return failed(
                        "pair",
                        from.name() + " has no tunnel to " + to.name() + " or to the relay " + pair.via(),
                        "allow " + from.describePort() + " and the relay's WireGuard port through firewalls");
            }
            String remedy = "for a direct path, allow " + from.describePort() + " or " + to.describePort()
                    + " through firewalls and NATs";
            String message = "the tunnel from " + from.name() + " to " + to.name() + " is relayed through "
                    + Objects.toString(pair.via(), "a hub");
            return warning("pair", message, remedy);
        }
        if (hasSession(pair)) {
            String message = from.name() + " has a direct tunnel to " + to.name() + ", last handshake "
                    + pair.handshakeSeconds() + " s ago";
            return ok("pair", message);
        }
        // A handshake needs both directions, so its absence does not show which host drops packets.
        String remedy = "allow " + from.describePort() + " and " + to.describePort()
                + " through firewalls; to find the blocked host, run 'fabric doctor' on both";
        return failed("pair", from.name() + " has had no recent WireGuard handshake with " + to.name(), remedy);
    }

    static DiagnosticResult checkPort(String from, String to, String port, PolicyExplanation verdict) {
        String connection = port + " from " + from + " to " + to;
        return verdict.open()
                ? ok("policy", connection + " is allowed (" + verdict.why() + ")")
                : failed(
                        "policy",
                        connection + " is denied (" + verdict.why() + ")",
                        "see the rules with 'fabric policy show'");
    }

    static DiagnosticResult activePolicy(String from, String to) {
        return ok(
                "policy",
                "an access policy is active; to check a port, run: fabric doctor " + from + " " + to + " tcp/PORT");
    }

    private static boolean hasSession(PairInfo pair) {
        return Objects.requireNonNullElse(pair.handshakeSeconds(), Long.MAX_VALUE) <= MAX_SESSION_SECONDS;
    }
}
