package io.wgfabric.core.wire;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A node as shown to operators, combining the replicated state with its latest heartbeat. The JSON form is flat.
 *
 * @param lastSeen the time of the last heartbeat, by the responding manager's clock
 * @param rotation the current key rotation phase, if any
 * @param keysSince when the node's current keys were published
 * @param device absent for a node with an agent
 * @param stale true if the node was requested individually and no quorum confirmed the read; otherwise absent
 */
public record NodeInfo(
        NodeId id,
        NodeName name,
        String role,
        @JsonUnwrapped NodeStatus standing,
        List<Address> addresses,
        @Nullable Instant lastSeen,
        @Nullable String rotation,
        @JsonUnwrapped @Nullable HeartbeatInfo heard,
        NodeEndpoints endpoints,
        @Nullable ManagerEndpoints services,
        NodePublicKeys keys,
        @JsonUnwrapped JoinInfo joining,
        @JsonUnwrapped RoutingInfo forwarding,
        Instant keysSince,
        @Nullable DeviceState device,
        @Nullable Boolean stale) {
    public NodeInfo {
        // Jackson creates an unwrapped component even if none of its fields are present.
        heard = heard == null || heard.applied() == null ? null : heard;
    }

    /**
     * A node's current status. It includes when and why the status began.
     *
     * @param status pending, online, suspect, offline, quarantined or removed
     * @param statusSince when the status began: in cluster time, or by the responding manager's clock if it is derived
     *     from heartbeats
     * @param statusUntil when a quarantine expires
     * @param by the actor that set the status, or the manager that received the heartbeats
     */
    public record NodeStatus(
            String status,
            Instant statusSince,
            String cause,
            @Nullable Instant statusUntil,
            @Nullable String by) {
        /** The prefix of the warning that two hosts are running with the same node identity. */
        public static final String CLONED_CAUSE_PREFIX = "runs in two places";

        public NodeStatus {
            statusSince = statusSince.truncatedTo(ChronoUnit.MILLIS);
        }

        public NodeStatus(String status, Instant statusSince, String cause, @Nullable String by) {
            this(status, statusSince, cause, null, by);
        }
    }

    /**
     * A summary of a node's latest {@link Heartbeat}.
     *
     * @param drift how its netmap persistently differs from the cluster state, if it does
     * @param from the heartbeat's source address, as seen by a manager
     */
    public record HeartbeatInfo(
            Revision applied,
            @Nullable String drift,
            @Nullable Long refused,
            String version,
            String backend,
            @Nullable String open,
            int peers,
            @Nullable String from,
            Heartbeat.@Nullable TrafficStats traffic) {
        public static HeartbeatInfo of(Heartbeat heartbeat, @Nullable String drift, @Nullable String from) {
            return new HeartbeatInfo(
                    heartbeat.applied(),
                    drift,
                    heartbeat.refused(),
                    heartbeat.version(),
                    heartbeat.backend(),
                    heartbeat.open(),
                    heartbeat.peers(),
                    from,
                    heartbeat.traffic());
        }
    }

    /**
     * How and when a node joined. An ephemeral node is removed once it has been offline for {@code graceSeconds}.
     *
     * @param selfNamed true if no operator has assigned or approved the node's name; otherwise absent
     */
    public record JoinInfo(
            SortedSet<String> tags,
            boolean ephemeral,
            @Nullable Long graceSeconds,
            @Nullable TokenId token,
            Instant joined,
            @Nullable Boolean selfNamed) {}

    /**
     * Describes which traffic a node forwards for other nodes.
     *
     * @param hub whether it forwards between nodes that have no tunnel to each other
     * @param offeredRoutes the subnet routes that it advertises; absent if there are none
     * @param routes the approved routes; absent if there are none
     * @param standbyRoutes the approved routes for which another router is active; absent if there are none
     */
    public record RoutingInfo(
            boolean hub,
            @Nullable List<Prefix> offeredRoutes,
            @Nullable List<Prefix> routes,
            @Nullable List<Prefix> standbyRoutes) {}

    /**
     * The connection state of a device (a WireGuard client that runs no agent). Its {@code lastSeen} is the time of its
     * latest handshake.
     *
     * @param gateway the device's current gateway
     * @param endpoint the device's source address; absent before its first handshake
     * @param receivedBytes the bytes that the device received from the gateway of that handshake
     * @param sentBytes the bytes that the device sent to that gateway
     */
    public record DeviceState(
            @Nullable NodeName gateway,
            @Nullable Instant expires,
            @Nullable Endpoint endpoint,
            long receivedBytes,
            long sentBytes) {}

    public static NodeInfo of(
            Node node,
            NodeStatus status,
            @Nullable Instant lastSeen,
            @Nullable HeartbeatInfo heartbeat,
            @Nullable DeviceState device,
            @Nullable Boolean stale) {
        KeyRotation keyRotation = node.rotation();
        Long grace = node.ephemeral() ? node.gracePeriod().toSeconds() : null;
        List<Prefix> advertised = node.routing().offered();
        List<Prefix> approved = node.routing().approved();
        return new NodeInfo(
                node.id(),
                node.name(),
                node.role().text(),
                status,
                node.addresses(),
                lastSeen,
                keyRotation == null
                        ? null
                        : keyRotation.phase().name().toLowerCase(Locale.ROOT).replace('_', '-'),
                heartbeat,
                node.endpoints(),
                node.services(),
                node.keys(),
                new JoinInfo(
                        node.tags(),
                        node.ephemeral(),
                        grace,
                        node.token(),
                        node.joined(),
                        node.isSelfNamed() ? true : null),
                new RoutingInfo(
                        node.isHub(),
                        advertised.isEmpty() ? null : advertised,
                        approved.isEmpty() ? null : approved,
                        node.routing().standby()),
                node.keysValidSince(),
                device,
                stale);
    }
}
