package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticResult.failed;
import static io.wgfabric.cli.doctor.DiagnosticResult.ok;
import static io.wgfabric.cli.doctor.DiagnosticResult.warning;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.mesh.MeshApi.ProbeOutcome;
import io.wgfabric.api.mesh.TunnelInfo;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.policy.PolicyApi.PolicyExplanation;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Diagnoses connectivity between two nodes, from their status and a probe in each direction. */
final class NodeConnectivityChecks {

    private NodeConnectivityChecks() {}

    /** Queries the managers about the direction from one node to another. Called concurrently. */
    interface Prober {
        ProbeOutcome probe(String from, String to);

        boolean policyAllowsPing(String from, String to);

        /** Returns the {@code HOST:PORT} of a manager's relay. */
        String relayAddress(NodeName manager);
    }

    /** One of the two nodes being diagnosed. {@code tunnels} lists the tunnels that the node reports. */
    public record DiagnosedNode(NodeInfo node, List<TunnelInfo> tunnels) {
        private String name() {
            return node.name().text();
        }

        private boolean isDevice() {
            return node.device() != null;
        }

        private boolean hasTunnel() {
            NodeInfo.HeartbeatInfo heartbeat = node.heartbeat();
            return heartbeat == null || !heartbeat.backend().equals(Heartbeat.NO_TUNNEL);
        }

        private boolean isBehindNat() {
            return node.endpoints().reflexive() != null;
        }

        private boolean isOnline() {
            return node.lifecycle().status().equals("online");
        }

        private @Nullable TunnelInfo pairWith(DiagnosedNode other) {
            return tunnels.stream()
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
    public static List<DiagnosticResult> diagnose(DiagnosedNode first, DiagnosedNode second, Prober prober) {
        List<DiagnosticResult> findings = new ArrayList<>(List.of(checkNodeStatus(first), checkNodeStatus(second)));
        if (first.isOnline() && second.isOnline() && !first.isDevice() && !second.isDevice()) {
            var reverse = CompletableFuture.supplyAsync(() -> checkPath(second, first, prober));
            findings.add(checkPath(first, second, prober));
            try {
                findings.add(reverse.join());
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
        return findings;
    }

    private static DiagnosticResult checkNodeStatus(DiagnosedNode member) {
        String status = member.node().lifecycle().status();
        String cause = member.node().lifecycle().cause();
        String message = member.name() + " is " + status + " (" + cause + ")";
        String cloneRemedy = "this node is running on two hosts at once; stop the agent on one of them";
        String offlineRemedy = member.isDevice()
                ? "turn on the tunnel in the device's WireGuard app, and check"
                        + " that no firewall blocks its UDP port"
                : "check the log on " + member.name() + ", or start the node there: fabric "
                        + (member.node().role().equals(NodeRole.MGMT.text()) ? "server run" : "peer run");
        return switch (status) {
            case "online" ->
                message.contains(Heartbeat.CLONED_PREFIX)
                        ? failed("node", message, cloneRemedy)
                        : ok("node", member.name() + " is online");
            case "expired" -> NodeHealthChecks.expired(member.name(), cause, member.isDevice());
            case "quarantined" -> NodeHealthChecks.quarantined(member.name(), cause);
            case "pending" -> failed("node", message, "fabric node approve " + member.name());
            default ->
                NodeHealthChecks.tunnelFailure(member.node()).orElseGet(() -> failed("node", message, offlineRemedy));
        };
    }

    private static DiagnosticResult checkPath(DiagnosedNode from, DiagnosedNode to, Prober prober) {
        if (!from.hasTunnel()) {
            return failed("tunnel", from.name() + " runs without a tunnel (--no-tunnel)", "use its underlay address");
        }
        ProbeOutcome probe = prober.probe(from.name(), to.name());
        Boolean answered = probe.reachable();
        if (answered == null) {
            return checkReportedPath(from, to, prober);
        }
        TunnelInfo pair = probe.tunnel();
        TunnelInfo connected = pair == null || !isConnected(pair) ? null : pair;
        if (answered) {
            return connected == null
                    ? ok("tunnel", from.name() + " reaches " + to.name())
                    : describePath(from, to, connected, "", prober);
        }
        if ((pair == null || connected != null) && !prober.policyAllowsPing(from.name(), to.name())) {
            return warning(
                    "tunnel",
                    "the access policy denies pings from " + from.name() + " to " + to.name(),
                    "test a port that it allows; nodes that no rule connects have no tunnel");
        }
        return connected == null
                ? unreachable(from, to)
                : failed(
                        "tunnel",
                        from.name() + " has a path to " + to.name() + ", but its pings are not answered",
                        "run 'fabric doctor' on both, and check that their firewalls allow ping and 7/tcp");
    }

    /** Uses the last heartbeat of a node that ran no probe. */
    private static DiagnosticResult checkReportedPath(DiagnosedNode from, DiagnosedNode to, Prober prober) {
        TunnelInfo pair = from.pairWith(to);
        if (pair == null) {
            return warning(
                    "tunnel",
                    from.name() + " has not probed or reported its tunnel to " + to.name(),
                    "retry in a minute");
        }
        if (pair.transport() == null
                && from.tunnels().stream().anyMatch(other -> other.name().equals(pair.via()) && !isConnected(other))) {
            return failed(
                    "tunnel",
                    from.name() + " has no tunnel to " + to.name() + " or to the hub " + pair.via(),
                    "allow " + from.describePort() + " and the hub's WireGuard port through firewalls");
        }
        return isConnected(pair)
                ? describePath(from, to, pair, " (last report, not probed)", prober)
                : unreachable(from, to);
    }

    private static DiagnosticResult describePath(
            DiagnosedNode from, DiagnosedNode to, TunnelInfo pair, String note, Prober prober) {
        String suffix = (pair.mtu() == null ? "" : " with MTU " + pair.mtu()) + note;
        String reaches = from.name() + " reaches " + to.name();
        if (pair.path().equals("direct")) {
            return ok("tunnel", reaches + " directly" + suffix);
        }
        String transport = pair.transport();
        if (transport == null) {
            return warning(
                    "tunnel", reaches + " through the hub " + pair.via() + suffix, "a hub can read this traffic");
        }
        return warning(
                "tunnel",
                reaches + " through the relay on " + pair.via() + " over " + transport.toUpperCase(Locale.ROOT)
                        + suffix,
                "for a direct path, " + directPathRemedy(from, to, pair, prober));
    }

    private static String directPathRemedy(DiagnosedNode from, DiagnosedNode to, TunnelInfo pair, Prober prober) {
        NodeName relay = pair.via();
        if (relay != null && "tls".equals(pair.transport())) {
            // Without UDP to a relay, a node cannot learn its public endpoint.
            return "allow UDP between " + from.name() + " and the manager at " + prober.relayAddress(relay) + "; "
                    + NodeHealthChecks.FORWARD_UDP;
        }
        return from.isBehindNat() && to.isBehindNat()
                ? "forward " + from.describePort() + " or " + to.describePort()
                        + " through its NAT router and firewall, then leave the pair idle for a minute"
                : "allow " + from.describePort() + " and " + to.describePort() + " through firewalls";
    }

    /** A ping needs both directions, so its loss does not show which host drops packets. */
    private static DiagnosticResult unreachable(DiagnosedNode from, DiagnosedNode to) {
        return failed(
                "tunnel", from.name() + " cannot reach " + to.name(), "to find the cause, run 'fabric doctor' on both");
    }

    static DiagnosticResult checkPort(String from, String to, String port, PolicyExplanation verdict) {
        String connection = port + " from " + from + " to " + to;
        return verdict.allowed()
                ? ok("policy", connection + " is allowed (" + verdict.reason() + ")")
                : failed(
                        "policy",
                        connection + " is denied (" + verdict.reason() + ")",
                        "see the rules with 'fabric policy show'");
    }

    static DiagnosticResult activePolicy(String from, String to) {
        return ok(
                "policy",
                "an access policy is active; to check a port, run: fabric doctor " + from + " " + to + " tcp/PORT");
    }

    private static boolean isConnected(TunnelInfo pair) {
        return !pair.path().equals("unreachable");
    }
}
