package io.wgfabric.manager.internal.rest.auth;

import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.manager.internal.oidc.ProviderClaims;
import io.wgfabric.manager.internal.oidc.SignInRejectedException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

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
