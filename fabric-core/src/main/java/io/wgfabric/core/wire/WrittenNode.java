package io.wgfabric.core.wire;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Role;
import io.wgfabric.api.Rotation;
import io.wgfabric.api.Routing;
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
        @Nullable Rotation rotation,
        Instant joined,
        Instant stateSince,
        String stateCause,
        @Nullable Instant stateUntil,
        @Nullable Actor stateBy,
        @Nullable Duration grace,
        @Nullable Routing routing,
        @Nullable Instant keysSince,
        @Nullable Duration ttl) {

    public static WrittenNode of(Node node) {
        Node.Standing standing = node.standing();
        Node.Origin origin = node.origin();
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
                node.reach().routing(),
                node.keying().since(),
                origin.ttl());
    }

    public Node toNode() {
        return new Node(
                id,
                name,
                tags,
                new Node.Origin(role, addresses, token, joined, ephemeral, grace, ttl),
                new Node.Standing(state, stateSince, stateCause, stateUntil, stateBy),
                new Node.Keying(keys, keysSince, rotation),
                new Node.Reach(endpoints, services, routing));
    }
}
