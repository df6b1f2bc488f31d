package io.wgfabric.manager.internal.identity;

import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.UserSyntax;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.manager.internal.oidc.ProviderClaims;
import io.wgfabric.manager.internal.oidc.SignInRejectedException;
import java.util.Comparator;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * What the identity provider has stated about a user at a sign-in.
 *
 * @param name a name for a new user, reduced to 64 printable ASCII characters
 * @param nameVerified whether the provider vouches for exactly this name
 */
record VerifiedUser(String subject, String name, boolean nameVerified, SortedSet<String> groups) {
    /** @param claims the ID token, or the UserInfo response if only that has the groups */
    static VerifiedUser of(ProviderClaims idToken, ProviderClaims claims, IdentityProvider provider)
            throws SignInRejectedException {
        String stated = idToken.name().or(claims::name).orElse(idToken.subject());
        String name =
                stated.substring(0, Math.min(stated.length(), Actor.MAX_LENGTH)).replaceAll("[^!-~]", "_");
        boolean trustUserNames = provider.nodes() != null && provider.nodes().trustNames();
        boolean verified = idToken.vouchesFor(name, trustUserNames) || claims.vouchesFor(name, trustUserNames);
        return new VerifiedUser(idToken.subject(), name, verified, storableGroups(claims, provider));
    }

    /** Returns the groups that the cluster can store. Those that the sign-in settings mention come first. */
    static SortedSet<String> storableGroups(ProviderClaims claims, IdentityProvider provider)
            throws SignInRejectedException {
        Set<String> nodeGroups =
                provider.nodes() == null ? Set.of() : provider.nodes().groups();
        return claims.groups(provider.groupsClaim()).stream()
                .filter(UserSyntax::isValidGroup)
                .sorted(Comparator.comparing((String group) ->
                                !nodeGroups.contains(group) && !provider.roles().containsKey(group))
                        .thenComparing(Comparator.naturalOrder()))
                .limit(ClusterLimits.MAX_USER_GROUPS)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
