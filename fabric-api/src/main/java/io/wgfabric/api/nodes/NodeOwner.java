package io.wgfabric.api.nodes;

import java.time.Instant;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The user to whom a node belongs. Immutable.
 *
 * @param id the user's ID, which depends only on the issuer and subject
 * @param name the user's unique name
 * @param nameApproved whether an operator or the identity provider vouches for the name. Only then does {@code
 *     user:NAME} select the node; do not authorize by any other name
 * @param groups the user's groups, which {@code group:NAME} selects
 * @param expires when the node loses access unless the user signs in again; absent if it does not expire
 */
public record NodeOwner(
        String id,
        String name,
        boolean nameApproved,
        SortedSet<String> groups,
        @Nullable Instant expires) {
    public NodeOwner {
        groups = Collections.unmodifiableSortedSet(new TreeSet<>(groups));
    }
}
