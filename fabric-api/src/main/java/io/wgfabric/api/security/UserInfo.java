package io.wgfabric.api.security;

import io.wgfabric.api.common.TextEnum;
import java.time.Instant;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A person who owns nodes or has created credentials. Immutable.
 *
 * @param id the permanent ID, which depends only on the issuer and subject
 * @param name the unique name in this cluster. It does not follow changes at the provider
 * @param issuer the identity provider's issuer URL; absent for a local user, whom an operator or application has named
 * @param subject the provider's ID for the user, or the first name of a local user
 * @param groups the groups as of the last check
 * @param status whether the user's nodes have access
 * @param cause why they do not; absent if they do
 * @param created when the cluster first saw the user
 * @param lastSignIn when the user last signed in to add or renew a node; absent if that never happened
 * @param nodes the number of nodes that the user owns
 */
public record UserInfo(
        String id,
        String name,
        @Nullable String issuer,
        String subject,
        SortedSet<String> groups,
        Status status,
        @Nullable String cause,
        Instant created,
        @Nullable Instant lastSignIn,
        int nodes) {
    /** Whether a user's nodes have access. */
    public enum Status implements TextEnum {
        /** The user's nodes have access until they expire. */
        ACTIVE,
        /** The provider no longer confirms the user, or the user is in no group that may own nodes. */
        SUSPENDED,
        /** An admin has removed the user, who cannot sign in. */
        REMOVED
    }
}
