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

/** A {@link Node} as snapshots and answers have it: flat, in the order in which its fields came to be. */
public record WrittenNode(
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

    public static WrittenNode of(Node node) {
        Node.Status standing = node.status();
        Node.Enrollment origin = node.enrollment();
        return new WrittenNode(
                node.id(),
                node.name(),
                node.role(),
                standing.state(),
                node.addresses(),
                node.keys(),
                node.endpoints(),
                node.services(),
                node.tags(),
                origin.ephemeral(),
                origin.token(),
                node.rotation(),
                origin.joined(),
                standing.since(),
                standing.cause(),
                standing.until(),
                standing.by(),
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
