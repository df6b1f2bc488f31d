package io.wgfabric.api.node;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A node's membership in the cluster. Immutable.
 *
 * @param nameApproved whether an operator chose or approved the name; do not authorize by any other name
 * @param addresses the overlay addresses, at most one per address family
 * @param publicKey the WireGuard key of the main interface
 * @param token the token with which the node joined; null if it needed none
 * @param ephemeral whether the node is removed automatically after it has been offline for a while
 * @param advertisedRoutes the subnets that the node is willing to route
 * @param approvedRoutes the subnets that it may route
 * @param owner the user to whom the node belongs; null for none
 */
public record NodeSummary(
        NodeId id,
        NodeName name,
        boolean nameApproved,
        NodeRole role,
        NodeState state,
        List<Address> addresses,
        PublicKey publicKey,
        SortedSet<String> tags,
        @Nullable TokenId token,
        Instant joined,
        boolean ephemeral,
        List<Prefix> advertisedRoutes,
        List<Prefix> approvedRoutes,
        @Nullable NodeOwner owner) {
    public NodeSummary {
        addresses = List.copyOf(addresses);
        tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
        advertisedRoutes = List.copyOf(advertisedRoutes);
        approvedRoutes = List.copyOf(approvedRoutes);
    }
}
