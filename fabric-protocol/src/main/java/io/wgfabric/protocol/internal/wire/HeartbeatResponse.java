package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A manager's response to a heartbeat.
 * @param lease the node's renewed lease
 * @param stale true if the manager knows no leader, and may be unable to share the heartbeat; otherwise null
 * @param monitoring what the node must monitor; null unless it takes part in failover
 * @param signIn when the sign-in of the node's owner expires; null if the node does not expire
 */
public record HeartbeatResponse(
        Lease lease,
        @Nullable Boolean stale,
        @Nullable MonitoringAssignment monitoring,
        @Nullable SignInStatus signIn) {
    public HeartbeatResponse {
        Objects.requireNonNull(lease);
    }

    /**
     * A manager's instruction to a node to monitor routes for failover. The node then has a
     * short lease, and includes a {@link Heartbeat.ForwardingReport} in its heartbeats.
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
