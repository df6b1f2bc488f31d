package io.wgfabric.core.wire;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.KeyRotation;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.NodeRouting;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The flat JSON form of a {@link Node} in snapshots and API responses. Fields appear in the order in which they were
 * introduced.
 */
public record SerializedNode(
        NodeId id,
        NodeName name,
        Role role,
        Node.State state,
        List<Address> addresses,
        NodeKeys keys,
        NodeEndpoints endpoints,
        @Nullable ManagerServices services,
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
        @Nullable NodeRouting routing,
        @Nullable Instant keysSince,
        @Nullable Duration ttl) {

    public static SerializedNode of(Node node) {
        Node.Status status = node.status();
        Node.Enrollment origin = node.enrollment();
        return new SerializedNode(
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
                origin.ttl());
    }

    public Node toNode() {
        return new Node(
                id,
                name,
                tags,
                new Node.Enrollment(role, addresses, token, joined, ephemeral, grace, ttl),
                new Node.Status(state, stateSince, stateCause, stateUntil, stateBy),
                new Node.KeyState(keys, keysSince, rotation),
                new Node.Connectivity(endpoints, services, routing));
    }
}
