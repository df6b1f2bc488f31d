package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.netmap.HubAndSpokeNetmapFactory;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the nodes that cannot connect on demand, which their peers must know to reach them. The list is not part of the
 * netmap, because the older agents that it names would reject an unknown field. Thread-safe.
 */
public final class StaticPeerList {
    /** How long a computed list is reused. It takes a pass over all nodes, and every heartbeat asks for it. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    private final NodePresenceTracker presence;
    private final Instant startedAt;
    private @Nullable Lists cached;

    /** @param forNat the list for a node behind a NAT, which must keep its NAT open for all nodes without an agent */
    private record Lists(Instant computedAt, List<NodeId> forPublic, List<NodeId> forNat) {}

    public StaticPeerList(NodePresenceTracker presence) {
        this.presence = presence;
        startedAt = presence.now();
    }

    /** Returns the static peers of a node. The list is incomplete until all nodes have had time to send a heartbeat. */
    public synchronized HeartbeatResponse.StaticPeers of(Node caller, FabricStateView view) {
        Instant now = presence.now();
        if (cached == null || !now.isBefore(cached.computedAt().plus(MAX_AGE))) {
            cached = compute(view, now);
        }
        boolean complete = !now.isBefore(startedAt.plus(Timing.OFFLINE_AFTER));
        List<NodeId> nodes = caller.endpoints().isBehindNat() ? cached.forNat() : cached.forPublic();
        boolean seesAll = caller.isActive() && !HubAndSpokeNetmapFactory.isSpoke(view, caller.id());
        return new HeartbeatResponse.StaticPeers(
                seesAll
                        ? nodes
                        : nodes.stream()
                                .filter(node -> isVisible(node, caller, view))
                                .toList(),
                complete);
    }

    private static boolean isVisible(NodeId id, Node caller, FabricStateView view) {
        return caller.isActive()
                && view.node(id)
                        .filter(node -> HubAndSpokeNetmapFactory.affects(view, node, caller))
                        .isPresent();
    }

    private Lists compute(FabricStateView view, Instant now) {
        List<NodeId> forPublic = new ArrayList<>();
        List<NodeId> forNat = new ArrayList<>();
        for (Node node : view.nodes()) {
            if (!node.isActive() || node.isDevice()) {
                continue;
            }
            Heartbeat last = presence.last(node.id())
                    .map(NodePresenceTracker.LastHeartbeat::heartbeat)
                    .orElse(null);
            boolean hasStaticAgent = last != null
                    && !Boolean.TRUE.equals(last.onDemand())
                    && !last.backend().equals(Heartbeat.NO_TUNNEL);
            // A node that never sends heartbeats may run plain WireGuard. Without a NAT, it needs nothing special.
            boolean mayLackAgent = last == null && presence.isOffline(node.id());
            if (hasStaticAgent || mayLackAgent) {
                forNat.add(node.id());
            }
            if (hasStaticAgent || (mayLackAgent && node.endpoints().isBehindNat())) {
                forPublic.add(node.id());
            }
        }
        return new Lists(now, List.copyOf(forPublic), List.copyOf(forNat));
    }
}
