package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.agent.internal.metrics.PeerStats;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ReconcilePlan;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The result of one reconcile pass. It is a single value so that readers never mix two passes.
 *
 * @param applied the version of the last reconciled netmap
 * @param converged the latest netmap version that was fully applied
 * @param pendingHandshakes the nodes that this node is waiting for, if nothing else is pending and they are few enough to report
 * @param observedAt when the statistics were read
 */
public record ReconcileStatus(
        StateVersion applied,
        StateVersion converged,
        List<NodeId> pendingHandshakes,
        PeerStats stats,
        Instant observedAt) {
    public static final ReconcileStatus NONE =
            new ReconcileStatus(StateVersion.NONE, StateVersion.NONE, List.of(), PeerStats.NONE, Instant.EPOCH);

    /** Returns the new status after a reconcile pass. The pass applied {@code plan} for the given netmap version. */
    public ReconcileStatus after(StateVersion version, ReconcilePlan plan, PeerStats newStats, Instant time) {
        boolean reportAwaited =
                plan.changes().isEmpty() && plan.pendingPeers().size() <= Heartbeat.MAX_PENDING_HANDSHAKES;
        return new ReconcileStatus(
                version,
                plan.convergesWhenApplied() ? version : converged,
                reportAwaited ? plan.pendingPeers().stream().map(NodeId::new).toList() : List.of(),
                newStats,
                time);
    }

    /** Returns the new status after a reconcile pass that kept the tunnels down. */
    public static ReconcileStatus withoutTunnels(StateVersion version, Instant time) {
        return new ReconcileStatus(version, version, List.of(), PeerStats.NONE, time);
    }

    /** Returns this status with the handshake ages as of a later time. An idle node rarely reads its interfaces. */
    ReconcileStatus asOf(Instant now) {
        TrafficStats observed = stats.traffic();
        long seconds = Duration.between(observedAt, now).toSeconds();
        if (observed == null || seconds <= 0) {
            return this;
        }
        TrafficStats traffic = observed.after(seconds);
        PeerStats aged = new PeerStats(
                traffic.oldestHandshakeSeconds() == null ? 0 : stats.livePeers(),
                traffic,
                stats.reports().stream().map(report -> addAge(report, seconds)).toList(),
                stats.idlePeers());
        return new ReconcileStatus(applied, converged, pendingHandshakes, aged, observedAt.plusSeconds(seconds));
    }

    /** A tunnel that is still direct has renewed its session in time. A greater age would mark it as unreachable. */
    private static TunnelStatus addAge(TunnelStatus report, long seconds) {
        Long age = report.handshakeSeconds();
        long limit = ObservedPeerState.SESSION_LIFETIME.toSeconds();
        return age == null
                ? report
                : TunnelStatus.direct(report.peer(), Math.min(age + seconds, limit))
                        .withMtu(report.mtu());
    }

    public boolean hasSameProgress(ReconcileStatus previous) {
        return applied.equals(previous.applied)
                && converged.equals(previous.converged)
                && pendingHandshakes.equals(previous.pendingHandshakes)
                && stats.livePeers() == previous.stats.livePeers();
    }
}
