package io.wgfabric.manager.internal.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.AsymmetricJWK;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.identity.JoinRule;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** A JWT that a workload presents. Nothing in it is trustworthy until {@link #isSignedBy} has returned true. Immutable. */
public final class WorkloadJwt {
    private static final int MAX_LENGTH = 16 << 10;
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    private final SignedJWT jwt;
    private final JWTClaimsSet claims;

    private WorkloadJwt(SignedJWT jwt) throws ParseException {
        this.jwt = jwt;
        claims = jwt.getJWTClaimsSet();
    }

    /** Returns empty unless the text is a JWT of at most 16 KiB that names an RSA or ECDSA algorithm (RFC 8725 section 3.1). */
    public static Optional<WorkloadJwt> parse(String text) {
        try {
            return text.length() > MAX_LENGTH
                    ? Optional.empty()
                    : Optional.of(new WorkloadJwt(SignedJWT.parse(text)))
                            .filter(parsed -> IdTokenVerifier.ALGORITHMS.contains(
                                    parsed.jwt.getHeader().getAlgorithm()));
        } catch (ParseException | RuntimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Parses the keys of a join rule.
     *
     * @throws IllegalArgumentException unless the text is a JWK set that has public keys and no others
     */
    public static JWKSet parseKeys(String text) {
        String problem = "the keys of a join rule must be a JWK set with public keys only";
        try {
            JWKSet keys = JWKSet.parse(text);
            if (keys.isEmpty() || keys.containsNonPublicKeys()) {
                throw new IllegalArgumentException(problem);
            }
            return keys;
        } catch (ParseException e) {
            throw new IllegalArgumentException(problem, e);
        }
    }

    /** Fetches an issuer's keys. Unlike a provider for people, such an issuer may publish little more than {@code jwks_uri}. Blocks. */
    public static JWKSet discoverKeys(String issuer, @Nullable String ca) throws IOException {
        var transport = new ProviderTransport(issuer, ca);
        try {
            JsonNode metadata = Json.mapper()
                    .readTree(transport.get(
                            URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration")));
            String keys = metadata.path("jwks_uri").asString("");
            if (!metadata.path("issuer").asString("").equals(issuer) || !IdentityProvider.isSecureUrl(keys)) {
                throw transport.failure("its discovery document names another issuer, or has no HTTPS 'jwks_uri'");
            }
            return parseKeys(transport.get(URI.create(keys)));
        } catch (IllegalArgumentException e) {
            throw transport.failure(String.valueOf(e.getMessage()));
        }
    }

    public boolean hasIssuer(String issuer) {
        return issuer.equals(claims.getIssuer());
    }

    public boolean isSignedBy(JWKSet keys) {
        for (JWK key : new JWKSelector(JWKMatcher.forJWSHeader(jwt.getHeader())).select(keys)) {
            try {
                if (jwt.verify(new DefaultJWSVerifierFactory()
                        .createJWSVerifier(jwt.getHeader(), ((AsymmetricJWK) key).toPublicKey()))) {
                    return true;
                }
            } catch (JOSEException e) {
                // This key does not fit the algorithm, but another may.
            }
        }
        return false;
    }

    /** Returns the names of the claims that keep a rule of the same issuer from admitting this JWT. */
    public List<String> failingClaims(JoinRule rule, Instant now) {
        List<String> failing = new ArrayList<>();
        if (!now.isBefore(expires())) {
            failing.add("exp");
        }
        if (claims.getNotBeforeTime() != null
                && claims.getNotBeforeTime().toInstant().isAfter(now.plus(MAX_CLOCK_SKEW))) {
            failing.add("nbf");
        }
        if (!claims.getAudience().contains(rule.audience())) {
            failing.add("aud");
        }
        rule.claims().forEach((name, pattern) -> {
            JsonNode value = claim(name);
            Stream<JsonNode> values = value.isArray() ? value.valueStream() : Stream.of(value);
            if (values.noneMatch(
                    each -> each.isValueNode() && !each.isNull() && JoinRule.matches(pattern, each.asString()))) {
                failing.add(name);
            }
        });
        return failing;
    }

    private JsonNode claim(String name) {
        JsonNode all = Json.mapper().valueToTree(claims.toJSONObject());
        return name.startsWith("/") ? all.at(name) : all.path(name);
    }

    /** Returns the value of a claim as one short line for a log. */
    public String describe(String name) {
        JsonNode value = claim(name);
        return value.isMissingNode()
                ? "missing"
                : ProviderTransport.printable(value.isString() ? value.asString() : value.toString());
    }

    /** Returns the expiry. A JWT without one counts as expired, because its use would have to be recorded forever. */
    public Instant expires() {
        return claims.getExpirationTime() == null
                ? Instant.EPOCH
                : claims.getExpirationTime().toInstant();
    }

    /** Returns the hash of the signed part, which identifies this JWT even if it has no {@code jti}. */
    public Bytes hash() {
        return Bytes.sha256(jwt.getSigningInput());
    }
}
