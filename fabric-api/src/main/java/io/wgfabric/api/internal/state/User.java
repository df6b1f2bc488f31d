package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.security.Actor;
import java.time.Instant;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A person, as recorded in the replicated state. Only the issuer and subject identify a user.
 *
 * @param issuer empty for a local user, whom an operator or the embedding application has named
 * @param name unique among the users, including removed ones. Only an admin can change it
 * @param session the latest sign-in for a node; null if there was none, or if the user is removed
 * @param removed when an admin removed the user. The record stays, so that the user cannot simply sign in again
 */
public record User(
        String id,
        String issuer,
        String subject,
        String name,
        SortedSet<String> groups,
        Instant created,
        @Nullable Session session,
        @Nullable Instant removed) {

    /**
     * The sign-in with which managers recheck a user at the provider.
     *
     * @param revision identifies the sign-in, so that a late result of a recheck cannot affect a newer one
     * @param refreshToken encrypted
     * @param refused whether the provider refused the latest refresh
     */
    public record Session(Revision revision, Instant started, Bytes refreshToken, boolean refused) {}

    public User {
        groups = Collections.unmodifiableSortedSet(new TreeSet<>(groups));
    }

    /** Returns the fixed-length ID of the user with an issuer and subject. */
    public static String idOf(String issuer, String subject) {
        return Actor.User.idOf(issuer, subject);
    }

    public boolean isLocal() {
        return issuer.isEmpty();
    }

    /** Returns why the user's nodes have no access under the given settings, or null if they do. */
    public @Nullable Message accessProblem(@Nullable IdentityProvider provider) {
        if (removed != null) {
            return MessageCode.USER_IS_REMOVED.with(name, name);
        }
        if (isLocal()) {
            return null;
        }
        if (provider == null || provider.nodes() == null || !provider.issuer().equals(issuer)) {
            return MessageCode.USER_NODES_DISABLED.with();
        }
        if (session == null || session.refused()) {
            return MessageCode.USER_NOT_CONFIRMED.with(name);
        }
        return Collections.disjoint(groups, provider.nodes().groups())
                ? MessageCode.USER_IN_NO_NODE_GROUP.with(name)
                : null;
    }

    public NodeOwner toOwner(@Nullable Instant expires) {
        return new NodeOwner(id, name, groups, expires);
    }

    public User withName(String newName) {
        return new User(id, issuer, subject, newName, groups, created, session, removed);
    }

    public User withGroups(SortedSet<String> newGroups) {
        return new User(id, issuer, subject, name, newGroups, created, session, removed);
    }

    public User withSession(@Nullable Session newSession) {
        return new User(id, issuer, subject, name, groups, created, newSession, removed);
    }

    public User withRemoved(@Nullable Instant time) {
        return new User(id, issuer, subject, name, groups, created, session, time);
    }
}
