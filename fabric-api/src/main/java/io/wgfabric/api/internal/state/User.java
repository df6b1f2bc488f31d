package io.wgfabric.api.internal.state;

import io.soabase.recordbuilder.core.RecordBuilder;
import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.nodes.NodeOwner;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A person, as recorded in the replicated state. Only the issuer and subject identify a user.
 *
 * @param issuer empty for a local user, whom an operator or the embedding application has named
 * @param name unique among the users, including removed ones. Only an admin can change it
 * @param nameApproved whether an operator or the provider vouches for the name. If not, the user may have chosen it
 * @param account null for a local user
 * @param suspension the reason for which an admin has suspended the user; null if the user is not suspended
 * @param removed when an admin removed the user. The record stays, so that the user cannot simply sign in again
 * @param formerIds the IDs of the accounts that the user had before a link, newest first. They cannot sign in, because
 *     the person could otherwise escape a suspension or removal
 */
@RecordBuilder
public record User(
        String id,
        String issuer,
        String subject,
        String name,
        boolean nameApproved,
        SortedSet<String> groups,
        Instant created,
        @Nullable ProviderAccount account,
        @Nullable String suspension,
        @Nullable Instant removed,
        List<String> formerIds)
        implements UserBuilder.With {
    private static final int MAX_FORMER_IDS = 16;

    public User {
        formerIds = List.copyOf(formerIds);
        groups = Collections.unmodifiableSortedSet(new TreeSet<>(groups));
    }

    /** Returns a new local user. */
    public static User local(String name, Instant created) {
        return new User(idOf("", name), "", name, name, true, new TreeSet<>(), created, null, null, null, List.of());
    }

    /** Returns the fixed-length ID of the user with an issuer and subject. */
    public static String idOf(String issuer, String subject) {
        return Actor.User.idOf(issuer, subject);
    }

    public boolean isLocal() {
        return issuer.isEmpty();
    }

    /** Returns why the user has no access of any kind under the given settings, or null if the user has. */
    public @Nullable Message accountProblem(@Nullable IdentityProvider provider) {
        if (removed != null) {
            return MessageCode.USER_IS_REMOVED.with(name, name);
        }
        if (suspension != null) {
            return MessageCode.USER_IS_SUSPENDED.with(name, name);
        }
        if (account == null) {
            return null;
        }
        if (provider == null) {
            return MessageCode.SIGN_IN_DISABLED.with(name);
        }
        // Linking users before the provider changes avoids an interruption.
        if (!provider.issuer().equals(issuer) && account.state() != ProviderAccount.State.LINKED) {
            return MessageCode.USER_OF_OTHER_PROVIDER.with(name, issuer);
        }
        return switch (account.state()) {
            case REFUSED -> MessageCode.USER_NOT_CONFIRMED.with(name);
            case LAPSED ->
                MessageCode.USER_CONFIRMATION_LAPSED.with(name, account.since().truncatedTo(ChronoUnit.SECONDS));
            default -> null;
        };
    }

    /** Returns why the user's nodes have no access under the given settings, or null if they do. */
    public @Nullable Message accessProblem(@Nullable IdentityProvider provider) {
        Message problem = accountProblem(provider);
        if (problem != null || isLocal()) {
            return problem;
        }
        if (provider == null || provider.nodes() == null) {
            return MessageCode.USER_NODES_DISABLED.with();
        }
        return Collections.disjoint(groups, provider.nodes().groups())
                ? MessageCode.USER_IN_NO_NODE_GROUP.with(name)
                : null;
    }

    /** Returns the role that the user's groups grant. Empty for a local user, and for one without access. */
    public Optional<OperatorRole> role(@Nullable IdentityProvider provider) {
        return provider == null || isLocal() || accountProblem(provider) != null
                ? Optional.empty()
                : provider.roleFor(groups);
    }

    public boolean hasRole(@Nullable IdentityProvider provider, OperatorRole minimum) {
        return role(provider).filter(role -> role.compareTo(minimum) >= 0).isPresent();
    }

    public NodeOwner toOwner(@Nullable Instant expires) {
        return new NodeOwner(id, name, nameApproved, groups, expires);
    }

    public User withApprovedName(String newName) {
        return withName(newName).withNameApproved(true);
    }

    /** @param inherited the former IDs of the user who has had the new identity so far */
    public User withIdentity(String newIssuer, String newSubject, List<String> inherited) {
        String newId = idOf(newIssuer, newSubject);
        List<String> former = Stream.of(List.of(id), formerIds, inherited)
                .flatMap(List::stream)
                .filter(each -> !each.equals(newId))
                .distinct()
                .limit(MAX_FORMER_IDS)
                .toList();
        return with().id(newId)
                .issuer(newIssuer)
                .subject(newSubject)
                .formerIds(former)
                .build();
    }
}
