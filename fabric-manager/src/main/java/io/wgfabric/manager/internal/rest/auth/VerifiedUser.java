package io.wgfabric.manager.internal.rest.auth;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.UserSyntax;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.manager.internal.oidc.ProviderClaims;
import io.wgfabric.manager.internal.oidc.SignInRejectedException;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * What the identity provider last confirmed about a user.
 *
 * @param name a display name, which is reduced to 64 printable ASCII characters
 */
record VerifiedUser(String subject, String name, List<String> groups, Instant verifiedAt, Instant expiresAt) {
    VerifiedUser {
        name = name.substring(0, Math.min(name.length(), Actor.MAX_LENGTH)).replaceAll("[^!-~]", "_");
    }

    /** Returns the user of an ID token that a caller presents as its credential. */
    static VerifiedUser of(ProviderClaims idToken, IdentityProvider provider) throws SignInRejectedException {
        return new VerifiedUser(
                idToken.subject(),
                idToken.name().orElse(idToken.subject()),
                idToken.groups(provider.groupsClaim()),
                idToken.issuedAt(),
                idToken.expiresAt());
    }

    /** Returns the settings on which a verification depends. Sessions end when they change. */
    static String binding(IdentityProvider provider) {
        return String.join("\n", provider.issuer(), provider.client(), provider.groupsClaim());
    }

    /** Returns the groups that the cluster can store. Those that decide whether the user may own nodes come first. */
    SortedSet<String> storableGroups(IdentityProvider provider) {
        Set<String> decisive =
                provider.nodes() == null ? Set.of() : provider.nodes().groups();
        return groups.stream()
                .filter(UserSyntax::isValidGroup)
                .sorted(Comparator.comparing((String group) -> !decisive.contains(group))
                        .thenComparing(Comparator.naturalOrder()))
                .limit(ClusterLimits.MAX_USER_GROUPS)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    Instant validUntil(IdentityProvider provider) {
        return Collections.min(List.of(expiresAt, verifiedAt.plus(provider.recheck())));
    }

    boolean isExpired(IdentityProvider provider, Instant now) {
        return !now.isBefore(validUntil(provider));
    }

    /** Maps the groups to a role with the current settings. */
    Actor.User authorize(IdentityProvider provider, Instant now) throws SignInRejectedException {
        if (isExpired(provider, now)) {
            throw new SignInRejectedException("the sign-in of " + name + " has expired; sign in again");
        }
        OperatorRole role = provider.roleFor(groups)
                .orElseThrow(() -> new SignInRejectedException(
                        name + " is in no group that has a role in this cluster; signIn.roles maps no value of the '"
                                + provider.groupsClaim() + "' claim: " + groups));
        return new Actor.User(provider.issuer(), subject, name, role);
    }

    /** Keeps only the group that grants the highest role, so that a credential fits in a request header. */
    VerifiedUser withHighestGroup(IdentityProvider provider) {
        Optional<OperatorRole> highest = provider.roleFor(groups);
        List<String> group = groups.stream()
                .filter(each -> provider.roleFor(List.of(each)).equals(highest))
                .limit(1)
                .toList();
        return new VerifiedUser(subject, name, group, verifiedAt, expiresAt);
    }
}
