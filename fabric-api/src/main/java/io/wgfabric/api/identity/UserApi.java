package io.wgfabric.api.identity;

import java.util.Collection;
import java.util.List;

/**
 * Manages the users who own nodes. A join token with an owner creates a local user, so an application needs no identity
 * provider. A call fails with {@code USER_UNKNOWN} if there is no such user. Every change except {@link #setGroups} needs
 * the admin role. See {@code Fabric} for the conventions. Thread-safe.
 */
public interface UserApi {
    /** Lists all users, including removed ones, ordered by ID. */
    List<UserInfo> list();

    /** Returns all that a user owns or has created, and what {@link #remove(String)} would do to it. */
    default UserDetails get(String user) {
        return get(user, /* keepInfrastructure= */ false);
    }

    /** Returns all that a user owns or has created, and what {@link #remove(String, boolean)} would do to it. */
    UserDetails get(String user, boolean keepInfrastructure);

    /**
     * Removes a user in one atomic step. The user's nodes are removed. Tokens, credentials, join rules and temporary tags
     * that the user owns or has created are revoked. Other nodes that the user has admitted are quarantined, unless they are
     * managers. The user can own nothing until {@link #restore}.
     */
    default UserInfo remove(String user) {
        return remove(user, /* keepInfrastructure= */ false);
    }

    /**
     * Like {@link #remove(String)}.
     *
     * @param keepInfrastructure whether to keep the join rules, and the nodes that the user has admitted but does not own
     */
    UserInfo remove(String user, boolean keepInfrastructure);

    /** Lets a removed user own nodes again. Nothing that the removal has ended comes back. */
    UserInfo restore(String user);

    /**
     * Ends all access of a user until {@link #resume}, and deletes nothing. The user's nodes expire, and the credentials
     * and tokens that the user owns or has created stop working.
     *
     * @param reason one line for other operators and the audit log
     */
    UserInfo suspend(String user, String reason);

    /** Ends a suspension. */
    UserInfo resume(String user);

    /**
     * Moves a user, with all that the user owns or has created, to an account at an identity provider. The user keeps the
     * name, gets a new ID, and must sign in to keep access. If the account has signed in already, the two users become one.
     * The user must be given by ID unless the name is approved.
     */
    UserInfo link(String user, String issuer, String subject);

    /**
     * Changes the name by which the access policy selects a user: 1 to 64 printable ASCII characters without spaces. The
     * name then counts as approved, even if it is the current one.
     */
    UserInfo rename(String user, String name);

    /** Replaces the groups of a local user, at most 500. Fails for a user of the identity provider. */
    UserInfo setGroups(String user, Collection<String> groups);

    /**
     * A user with all that the user owns or has created.
     *
     * @param user the user's name, groups and status
     * @param items the nodes, tokens, credentials, join rules and temporary tags
     */
    record UserDetails(UserInfo user, List<AccessItem> items) {}
}
