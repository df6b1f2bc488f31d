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

/** The flat JSON form of a {@link Node} in snapshots and API responses. New fields are appended at the end. */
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
