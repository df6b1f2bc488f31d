package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A manager's response to a heartbeat.
 *
 * @param monitoring what the node must monitor; null unless it takes part in failover
 * @param probed whether probes of the node's watch stream now show that it is alive, so that it may skip unchanged
 *     heartbeats
 * @param clusterSize the number of nodes, by which agents pace their reports; a netmap may list only a few of them
 * @param sparse true if the manager has granted the sparse probes that the node asked for, and with them a longer
 *     deadline and heartbeat interval; otherwise null
 * @param signIn when the sign-in of the node's owner expires; null if the node does not expire
 * @param replica true if the node is eligible for a service that it announces, and must therefore report at the
 *     interval for failover; otherwise null
 */
public record HeartbeatResponse(
        @Nullable MonitoringAssignment monitoring,
        boolean probed,
        @Nullable Integer clusterSize,
        @Nullable Boolean sparse,
        @Nullable SignInStatus signIn,
        @Nullable Boolean replica) {
    /**
     * A manager's instruction to a node to monitor routes for failover. The node then sends a heartbeat with a {@link
     * Heartbeat.ForwardingReport} at the shorter interval for failover.
     *
     * @param subnets the subnets that it shares with another router
     * @param devicesToContact the devices of a failed gateway, with which this node must initiate a handshake
     */
    public record MonitoringAssignment(List<Prefix> subnets, List<DeviceEndpoint> devicesToContact) {}

    /**
     * The last known UDP endpoint of an agentless WireGuard client (device).
     *
     * @param device the node ID of the device
     * @param endpoint the source address and port of the device's last packet
     */
    public record DeviceEndpoint(NodeId device, Endpoint endpoint) {}

    /**
     * The sign-in on which the access of a user's node depends.
     *
     * @param owner the user's name
     * @param expires when the node loses access unless the user signs in again
     * @param expiresSoon whether it is time to warn the user
     */
    public record SignInStatus(String owner, Instant expires, boolean expiresSoon) {
        public String describe() {
            return "the sign-in of " + owner + " expires at " + expires.truncatedTo(ChronoUnit.SECONDS);
        }
    }
}
