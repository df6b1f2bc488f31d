package io.wgfabric.core.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A manager's response to a heartbeat.
 *
 * @param seen the node's WireGuard endpoint on the main interface slot, as observed by this manager; null if they have
 *     no session
 * @param duty null unless the node takes part in failover
 * @param rest whether the node's watch stream now proves its liveness, so that it may skip unchanged heartbeats; null
 *     if the node did not request this
 * @param reportExitSubnets true to request {@link Heartbeat#exitSubnets}, which older managers reject; otherwise null
 * @param quiet true if the manager keeps probing for the whole {@code IDLE_HEARTBEAT_INTERVAL}; null if the node did not
 *     request this, or the manager is older and expects a heartbeat after half that time
 * @param staticPeers null unless the node connects on demand and the cluster's feature level allows that
 * @param reportHealth true if all managers accept {@link Heartbeat#failure} and reports of relayed tunnels; otherwise null
 */
public record HeartbeatResponse(
        @Nullable Endpoint seen,
        @Nullable MonitoringAssignment duty,
        @Nullable Boolean rest,
        @Nullable Boolean reportExitSubnets,
        @Nullable Boolean quiet,
        @Nullable StaticPeers staticPeers,
        @Nullable Boolean reportHealth) {
    /**
     * The nodes that cannot connect on demand.
     *
     * @param complete false if the manager has just started; a node then only adds to its previous list
     */
    public record StaticPeers(List<NodeId> nodes, boolean complete) {
        public StaticPeers {
            nodes = List.copyOf(nodes);
        }
    }
    /**
     * A manager's instruction to a node to monitor routes for failover. The node then sends a heartbeat with a {@link
     * Heartbeat.ForwardingReport} every second.
     *
     * @param networks the subnets that it shares with another router
     * @param calls the devices of a failed gateway, with which this node must initiate a handshake
     */
    public record MonitoringAssignment(List<Prefix> networks, List<DeviceEndpoint> calls) {}

    /** The last known UDP endpoint of an agentless WireGuard client (device). */
    public record DeviceEndpoint(NodeId device, Endpoint endpoint) {}
}
