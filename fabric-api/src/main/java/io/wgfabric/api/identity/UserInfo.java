package io.wgfabric.api.identity;

import io.wgfabric.api.common.TextEnum;
import java.time.Instant;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A person who has signed in, or who owns nodes or credentials. Immutable.
 *
 * @param id the ID, which depends only on the issuer and subject
 * @param name the unique name in this cluster. It does not follow changes at the provider
 * @param nameApproved whether an operator or the provider vouches for the name; do not authorize by any other name
 * @param issuer the identity provider's issuer URL; absent for a local user, whom an operator or application has named
 * @param subject the provider's ID for the user, or the first name of a local user
 * @param groups the groups as of the last check
 * @param status whether the user has access
 * @param cause the reason for the status, or why the user's nodes have no access; absent if there is no problem
 * @param created when the cluster first saw the user
 * @param lastSignIn when the user last signed in; absent if that never happened
 * @param lastConfirmed when the provider last confirmed the account; absent if it never did
 * @param accessEnds when an unconfirmed user loses access; absent for other users, and once that has happened
 * @param nodes the number of nodes that the user owns
 */
public record UserInfo(
        String id,
        String name,
        boolean nameApproved,
        @Nullable String issuer,
        String subject,
        SortedSet<String> groups,
        Status status,
        @Nullable String cause,
        Instant created,
        @Nullable Instant lastSignIn,
        @Nullable Instant lastConfirmed,
        @Nullable Instant accessEnds,
        int nodes) {
    /** Whether a user has access. */
    public enum Status implements TextEnum {
        /** The user has access. */
        ACTIVE,
        /** The provider neither confirms nor refuses the user, who keeps access for a limited time. */
        UNCONFIRMED,
        /** The provider refuses the user, or the cluster's sign-in settings grant the user nothing. */
        INACTIVE,
        /** An admin has suspended the user, who keeps all nodes and credentials but cannot use them. */
        SUSPENDED,
        /** An admin has removed the user, who cannot sign in. */
        REMOVED
    }
}
