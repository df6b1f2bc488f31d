package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticResult.failed;

import io.wgfabric.agent.internal.desired.DesiredTunnelStateFactory;
import io.wgfabric.agent.internal.host.PingProber;
import io.wgfabric.agent.internal.local.AgentApiClient;
import io.wgfabric.agent.internal.local.LocalNodeStatus;
import io.wgfabric.agent.internal.netmap.Exclusion;
import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.agent.internal.wireguard.RoutingCheck;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Checks that the local node takes part in the cluster: its status, its route approvals and its tunnels. */
final class MembershipChecks {
    private final LocalNodeStore store;
    private final AgentApiClient agent;
    private final Fabric api;
    private final String startCommand;

    MembershipChecks(LocalNodeStore store, Fabric api, String startCommand) {
        this.store = store;
        agent = new AgentApiClient(store);
        this.api = api;
        this.startCommand = startCommand;
    }

    List<DiagnosticResult> run(List<ManagerReport> reports) {
        Optional<ClusterStatus> cluster = reports.stream()
                .map(ManagerReport::status)
                .filter(Objects::nonNull)
                .findFirst();
        try {
            return cluster.isPresent() ? checkMember(cluster.get(), reports) : checkExclusion(reports);
        } catch (IOException | FabricException e) {
            return List.of(failed("node", "cannot get this node's status", String.valueOf(e.getMessage())));
        }
    }

    /** Finds a quarantine or an expiry in the managers' rejections or, failing that, in the agent's state. */
    private List<DiagnosticResult> checkExclusion(List<ManagerReport> reports) throws IOException {
        String name = store.identity().name().text();
        return reports.stream()
                .map(ManagerReport::error)
                .filter(Objects::nonNull)
                .flatMap(error -> Exclusion.of(CliFabric.slug(error), String.valueOf(error.getMessage())).stream())
                .findFirst()
                .or(() -> Optional.ofNullable(agent.state().exclusion()))
                .map(exclusion -> List.of(
                        exclusion.expired()
                                ? NodeHealthChecks.expired(name, exclusion.reason(), /* isDevice= */ false)
                                : NodeHealthChecks.quarantinedLocally(
                                        name, exclusion.reason(), agent.state().signIn() != null)))
                .orElse(List.of());
    }

    private List<DiagnosticResult> checkMember(ClusterStatus cluster, List<ManagerReport> reports) throws IOException {
        IdentityStore.Identity identity = store.identity();
        NodeInfo node = api.nodes().get(identity.node().text());
        String status = node.lifecycle().status();
        Exclusion exclusion = agent.state().exclusion();
        if (exclusion != null && !status.equals("quarantined") && !status.equals("expired")) {
            return List.of(failed(
                    "node",
                    node.name() + (exclusion.expired() ? " was renewed" : " was released from quarantine")
                            + ", but its tunnels are still down",
                    "retry in a minute"));
        }
        List<DiagnosticResult> findings = new ArrayList<>();
        findings.add(ManagerHealthChecks.checkNodeStatus(node, startCommand));
        if (status.equals("online")) {
            checkTunnels(identity, cluster).ifPresent(findings::add);
        }
        if (status.equals("online") || NodeHealthChecks.tunnelFailure(node).isPresent()) {
            NodeHealthChecks.checkRelays(agent.state().paths().relays()).ifPresent(findings::add);
        }
        findings.addAll(NodeHealthChecks.checkRouteApprovals(node, cluster.pools()));
        if (identity.role() != NodeRole.MGMT && store.netmapFile().read().isPresent()) {
            Netmap netmap = store.netmap();
            checkEpoch(netmap, cluster, reports).ifPresent(findings::add);
            checkExitNode(netmap).ifPresent(findings::add);
        }
        return List.copyOf(findings);
    }

    /**
     * Detects a restore that has reused an epoch. One manager proves nothing, because it may lag or run from an old
     * disk. So all that respond must be behind, and the leader must still be behind after the node has got its netmap.
     */
    private Optional<DiagnosticResult> checkEpoch(Netmap netmap, ClusterStatus cluster, List<ManagerReport> reports) {
        Predicate<@Nullable ClusterStatus> isBehind = status -> status != null
                && status.stale() == null
                && new StateVersion(status.epoch(), status.revision()).isBefore(netmap.stateVersion());
        Predicate<ClusterStatus> isLeader = status -> status.manager().equals(status.leader());
        return cluster.epoch() > 1
                        && reports.stream()
                                .map(ManagerReport::status)
                                .filter(Objects::nonNull)
                                .allMatch(isBehind)
                        && isBehind.and(isLeader).test(api.cluster().status())
                ? Optional.of(failed(
                        "epoch",
                        "this node rejects updates, because the cluster is older than its " + netmap.stateVersion(),
                        "unless a manager with later data is left, restore the "
                                + "backup again with 'fabric restore --epoch " + (netmap.epoch() + 1) + "'"))
                : Optional.empty();
    }

    private Optional<DiagnosticResult> checkExitNode(Netmap netmap) throws IOException {
        return Optional.ofNullable(new HostSettingsStore(store).selectedExitNode(netmap))
                .filter(exit -> netmap.member(exit)
                        .filter(DesiredTunnelStateFactory::isExitNode)
                        .isEmpty())
                .map(exit -> failed(
                        "routes",
                        "exit node " + exit + " is no longer available, so internet traffic is blocked",
                        "run 'fabric peer exit-node NODE' or 'fabric peer exit-node off'"));
    }

    /** Returns empty if pings would not enter the tunnel, which other checks report. */
    private Optional<DiagnosticResult> checkTunnels(IdentityStore.Identity identity, ClusterStatus cluster)
            throws IOException {
        String interfaceName = identity.interfaceName();
        boolean userspace = identity.runsInUserspace();
        boolean isUp = userspace
                ? agent.isTunnelUp()
                : interfaceName != null && HostFactsCollector.hasInterface(interfaceName);
        if (!isUp) {
            return Optional.empty();
        }
        Netmap netmap = store.netmap();
        if (LocalNodeStatus.routingFaults(netmap, identity).stream().anyMatch(RoutingCheck.Fault::isFatal)) {
            return Optional.empty();
        }
        Map<NodeId, Boolean> expected = expectedToAnswer(
                cluster, identity.role() == NodeRole.MGMT ? api.nodes().list() : List.of());
        return netmap.member(identity.node())
                .flatMap(self -> TunnelCheck.run(
                        self, netmap.agents(), expected, userspace ? agent::ping : PingProber::isAnswered));
    }

    /** Returns whether each node is online and runs WireGuard, where that is known. A peer cannot list the nodes. */
    static Map<NodeId, Boolean> expectedToAnswer(ClusterStatus cluster, List<NodeInfo> nodes) {
        Map<NodeId, Boolean> expected = new HashMap<>();
        for (ClusterStatus.ManagerInfo manager : cluster.managers()) {
            Boolean tunnel = manager.tunnel();
            if (tunnel != null) {
                expected.put(manager.id(), tunnel && manager.status().equals("online"));
            }
        }
        for (NodeInfo node : nodes) {
            NodeInfo.HeartbeatInfo heartbeat = node.heartbeat();
            boolean tunnel = heartbeat != null && !heartbeat.backend().equals(Heartbeat.NO_TUNNEL);
            expected.put(node.id(), tunnel && node.lifecycle().status().equals("online"));
        }
        return expected;
    }
}
