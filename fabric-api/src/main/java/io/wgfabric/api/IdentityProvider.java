package io.wgfabric.api;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An identity provider lets people sign in by OpenID Connect, and their groups there give them their access here.
 * Nothing in it is secret: the fabric is a public client of the provider (RFC 6749 section 2.1).
 *
 * @param issuer the provider's issuer identifier; {@code https}, or {@code http} at a loopback address
 * @param client the fabric's client id at the provider
 * @param scopes the scopes to ask for, {@code openid} among them
 * @param groupsClaim the claim of the ID token that lists a person's groups
 * @param roles the access of each group; a person has the highest of his groups, and none without one
 * @param recheck the time for which the provider's word counts, 5 seconds to an hour: an account that is closed there
 *     has no access here after it
 */
public record IdentityProvider(
        String issuer,
        String client,
        List<String> scopes,
        String groupsClaim,
        Map<String, Operator.Access> roles,
        Duration recheck) {
    private static final int MAX_LENGTH = 256;
    private static final int MAX_ITEMS = 100;
    private static final Duration SHORTEST = Duration.ofSeconds(5);
    private static final Duration LONGEST = Duration.ofHours(1);
    private static final Pattern SAFE = Pattern.compile(
            "(https://[A-Za-z0-9.:\\[\\]-]+|http://(127\\.0\\.0\\.1|localhost|\\[::1])(:[0-9]+)?)(/[!-~]*)?");

    /** @throws IllegalArgumentException that names the value which cannot be */
    public IdentityProvider {
        scopes = List.copyOf(scopes);
        roles = Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(roles)));
        if (issuer.length() > MAX_LENGTH || !isSafe(issuer)) {
            throw new IllegalArgumentException("an issuer is a URL such as https://id.example.net/realms/staff");
        }
        if (!scopes.contains("openid") || roles.isEmpty() || scopes.size() + roles.size() > MAX_ITEMS) {
            throw new IllegalArgumentException(
                    "a provider needs the scope openid and the role of a group; at most " + MAX_ITEMS + " in all");
        }
        boolean readable = Stream.of(List.of(client, groupsClaim), scopes, roles.keySet())
                .flatMap(Collection::stream)
                .allMatch(word -> !word.isBlank()
                        && word.length() <= MAX_LENGTH
                        && word.chars().noneMatch(Character::isISOControl));
        if (!readable) {
            throw new IllegalArgumentException(
                    "a client, claim, scope or group has 1 to " + MAX_LENGTH + " printable characters");
        }
        if (recheck.compareTo(SHORTEST) < 0 || recheck.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException("an account is checked again after 5 seconds to an hour");
        }
    }

    /** Returns whether nobody between two machines can read or change what is sent to this URL. */
    public static boolean isSafe(String url) {
        return SAFE.matcher(url).matches();
    }

    /** Returns the access of a person in these groups; empty if none of them has a role. */
    public Optional<Operator.Access> accessOf(Collection<String> groups) {
        return groups.stream().map(roles::get).filter(Objects::nonNull).max(Comparator.naturalOrder());
    }
}
