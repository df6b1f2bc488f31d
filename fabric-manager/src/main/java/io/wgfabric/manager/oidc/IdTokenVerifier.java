package io.wgfabric.manager.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.claims.IDTokenClaimsSet;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import io.wgfabric.api.security.Actor;
import java.text.ParseException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Verifies ID tokens against a fixed set of a provider's signing keys. Never blocks. Thread-safe. */
public final class IdTokenVerifier {
    /**
     * The claims of a verified ID token.
     *
     * @param subject the provider's stable ID for the user
     * @param name the user's display name, in at most 64 printable ASCII characters
     */
    public record Claims(String subject, String name, List<String> groups, Instant issuedAt, Instant expiresAt) {}

    private final JWKSet keys;
    private final IDTokenValidator validator;

    IdTokenVerifier(Issuer issuer, ClientID clientId, JWKSet keys) {
        this.keys = keys;
        var selector = new JWSVerificationKeySelector<SecurityContext>(
                JWSAlgorithm.Family.SIGNATURE, new ImmutableJWKSet<>(keys));
        validator = new IDTokenValidator(issuer, clientId, selector, null);
    }

    /** Returns whether a token names a key that is not in this set, as it does after a key rotation. */
    public boolean lacksKeyFor(String idToken) {
        try {
            String keyId = SignedJWT.parse(idToken).getHeader().getKeyID();
            return keyId != null && keys.getKeyByKeyId(keyId) == null;
        } catch (ParseException e) {
            return false;
        }
    }

    /**
     * Verifies a token's signature, issuer, audience and authorized party (OpenID Connect Core 1.0 section 3.1.3.7).
     * One minute of clock skew is tolerated, so the caller must enforce {@link Claims#expiresAt}.
     *
     * @param nonce null for a token that was not requested by a browser
     */
    public Claims verify(String idToken, @Nullable String nonce, String groupsClaim) throws SignInRejectedException {
        IDTokenClaimsSet claims;
        try {
            claims = validator.validate(SignedJWT.parse(idToken), nonce == null ? null : new Nonce(nonce));
        } catch (BadJWTException e) {
            throw new SignInRejectedException(
                    "ID token has expired, was issued for another client ID, or belongs to another sign-in attempt");
        } catch (JOSEException | ParseException | BadJOSEException e) {
            throw new SignInRejectedException("ID token is not signed by the identity provider");
        }
        // A provider may let any of its clients request a token that lists this one as an audience.
        Object party = claims.getClaim("azp");
        if (party == null
                ? claims.getAudience().size() > 1
                : !party.equals(validator.getClientID().getValue())) {
            throw new SignInRejectedException("ID token was issued for another client ID");
        }
        String subject = claims.getStringClaim("sub");
        if (!Actor.User.isValidSubject(subject)) {
            throw new SignInRejectedException("the subject of the ID token must have 1 to 255 printable characters");
        }
        String name = Stream.of("preferred_username", "email")
                .map(claims::getStringClaim)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(subject);
        return new Claims(
                subject,
                name.substring(0, Math.min(name.length(), Actor.MAX_LENGTH)).replaceAll("[^!-~]", "_"),
                Objects.requireNonNullElse(claims.getStringListClaim(groupsClaim), List.of()),
                claims.getIssueTime().toInstant(),
                claims.getExpirationTime().toInstant());
    }
}
