package io.wgfabric.core.codec;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.api.node.NodeRoutingConfig;
import io.wgfabric.api.security.Actor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A node as recorded in the replicated state, without its presence.
 *
 * <p>This is the flat JSON form of a {@link Node} in snapshots and API responses. New fields are appended at the end.
 *
 * @param id the node's permanent ID
 * @param name the node's unique name, which is also its DNS label
 * @param role whether the node is a manager, a peer or a device
 * @param state whether the node is admitted to the network
 * @param addresses the overlay addresses, at most one per address family
 * @param keys the node's WireGuard public keys
 * @param endpoints where other nodes reach the node's WireGuard interfaces
 * @param services the manager's service addresses; null for other nodes
 * @param tags the tags by which the access policy selects the node
 * @param ephemeral whether the node is removed automatically after it goes offline
 * @param token the join token that was used; null if none was needed
 * @param rotation the key rotation in progress; null if there is none
 * @param joined when the node joined the cluster
 * @param stateSince when the node entered its state
 * @param stateCause the human-readable reason for the state
 * @param stateUntil when a quarantine expires; null for no expiry
 * @param stateBy the actor that set the state; null if it was not recorded
 * @param grace how long an ephemeral node can be offline before it is removed; null for the default
 * @param routing the traffic that the node forwards; null for the defaults
 * @param keysSince when the keys were published; null if they are unchanged since the node joined
 * @param ttl how long after joining a device is removed; null for no expiry
 * @param nameOrigin who chose the name; null if it predates feature level 11
 * @param ipv6Disabled true if IPv6 is disabled on the node's host; otherwise null
 */
public record NodeJsonFormat(
        NodeId id,
        NodeName name,
        NodeRole role,
        Node.State state,
        List<Address> addresses,
        NodePublicKeys keys,
        NodeEndpoints endpoints,
        @Nullable ManagerEndpoints services,
        SortedSet<String> tags,
        boolean ephemeral,
        @Nullable TokenId token,
        @Nullable KeyRotation rotation,
        Instant joined,
        Instant stateSince,
        String stateCause,
        @Nullable Instant stateUntil,
        @Nullable Actor stateBy,
        @Nullable Duration grace,
        @Nullable NodeRoutingConfig routing,
        @Nullable Instant keysSince,
        @Nullable Duration ttl,
        Node.@Nullable NameOrigin nameOrigin,
        @Nullable Boolean ipv6Disabled) {

    public static NodeJsonFormat of(Node node) {
        Node.Status status = node.status();
        Node.Enrollment origin = node.enrollment();
        return new NodeJsonFormat(
                node.id(),
                node.name(),
                node.role(),
                status.state(),
                node.addresses(),
                node.keys(),
                node.endpoints(),
                node.services(),
                node.tags(),
                origin.ephemeral(),
                origin.token(),
                node.rotation(),
                origin.joined(),
                status.since(),
                status.cause(),
                status.until(),
                status.by(),
                origin.grace(),
                node.connectivity().routing(),
                node.keyState().since(),
                origin.ttl(),
                node.nameOrigin(),
                node.connectivity().ipv6Disabled() ? Boolean.TRUE : null);
    }

    public Node toNode() {
        return new Node(
                id,
                name,
                tags,
                new Node.Enrollment(role, addresses, token, joined, ephemeral, grace, ttl),
                new Node.Status(state, stateSince, stateCause, stateUntil, stateBy),
                new Node.KeyState(keys, keysSince, rotation),
                new Node.Connectivity(endpoints, services, routing, Boolean.TRUE.equals(ipv6Disabled)),
                nameOrigin);
    }
}
