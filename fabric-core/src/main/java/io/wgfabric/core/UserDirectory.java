package io.wgfabric.core;

import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.UserInfo;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Reads and changes the users who own nodes. Thread-safe. An application needs no identity provider for its own users:
 *
 * <pre>{@code
 * var spec = CreateTokenRequest.builder().owner("customer-42").groups("premium").build();
 * fabric.tokens().issue(actor, request, spec);
 * // When the customer leaves:
 * fabric.users().remove(actor, anotherRequest, "customer-42", false);
 * }</pre>
 *
 * <p>Each {@code user} is a name or an ID. An unknown one is rejected with {@code USER_UNKNOWN}. See {@link EmbeddedFabric}
 * for request IDs and errors.
 */
public interface UserDirectory {
    /** Returns all users, including removed ones, ordered by ID. */
    CompletionStage<List<UserInfo>> list();

    /** Returns all that a user owns or has created, and what {@link #remove} with the same arguments would do to it. */
    CompletionStage<List<AccessItem>> inventory(String user, boolean keepInfrastructure);

    /**
     * Removes a user in one atomic step. The user's nodes are removed. Tokens, credentials, join rules and temporary tags that
     * the user owns or has created are revoked. Other nodes that the user has admitted are quarantined. The user can own nothing
     * until {@link #restore}. Managers stay.
     *
     * @param keepInfrastructure whether to keep the join rules, and the nodes that the user has admitted but does not own
     */
    CompletionStage<UserInfo> remove(Actor actor, RequestId request, String user, boolean keepInfrastructure);

    /** Lets a removed user own nodes again. Nothing that the removal has ended comes back. */
    CompletionStage<UserInfo> restore(Actor actor, RequestId request, String user);

    /**
     * Ends all access of a user until {@link #resume}, and deletes nothing. The user's nodes expire, the user's
     * sessions end, and the credentials and tokens that the user owns or has created stop working.
     *
     * @param reason one line for other operators and the audit log
     */
    CompletionStage<UserInfo> suspend(Actor actor, RequestId request, String user, String reason);

    /** Ends a suspension. The user's nodes, credentials and tokens work again. */
    CompletionStage<UserInfo> resume(Actor actor, RequestId request, String user);

    /**
     * Moves a user, with all that the user owns or has created, to another account at an identity provider. The user
     * keeps the name and gets a new ID, and must sign in within {@code signIn.maxUnconfirmed} to keep access. If the
     * account has signed in already, the two users become one. Has no effect if the user has that account. The user
     * must be given by ID unless the name is approved.
     */
    CompletionStage<UserInfo> link(Actor actor, RequestId request, String user, String issuer, String subject);

    /**
     * Changes the name by which the access policy selects a user: 1 to 64 printable ASCII characters without spaces.
     * The name then counts as approved, even if it is the current one.
     */
    CompletionStage<UserInfo> rename(Actor actor, RequestId request, String user, String name);

    /** Replaces the groups of a local user, at most 500. Rejected for a user of the identity provider. */
    CompletionStage<UserInfo> setGroups(Actor actor, RequestId request, String user, Set<String> groups);
}
