package io.wgfabric.manager.internal.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.claims.IDTokenClaimsSet;
import com.nimbusds.openid.connect.sdk.validators.BadJWTExceptions;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import io.wgfabric.api.Actor;
import java.text.ParseException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Verifies ID tokens and UserInfo responses against a fixed set of a provider's signing keys. Never blocks. Thread-safe. */
public final class IdTokenVerifier {
    static final Set<JWSAlgorithm> ALGORITHMS = Stream.concat(
                    JWSAlgorithm.Family.RSA.stream(), JWSAlgorithm.Family.EC.stream())
            .collect(Collectors.toUnmodifiableSet());

    private final JWKSet keys;
    private final IDTokenValidator validator;

    IdTokenVerifier(Issuer issuer, ClientID clientId, JWKSet keys) {
        this.keys = keys;
        var selector = new JWSVerificationKeySelector<SecurityContext>(ALGORITHMS, new ImmutableJWKSet<>(keys));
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
     * One minute of clock skew is tolerated.
     *
     * @param nonce null for a token that was not requested by a browser
     */
    public ProviderClaims verify(String idToken, @Nullable String nonce) throws SignInRejectedException {
        IDTokenClaimsSet claims;
        try {
            claims = validator.validate(parse(idToken), nonce == null ? null : new Nonce(nonce));
        } catch (BadJWTException e) {
            throw new SignInRejectedException(explain(e));
        } catch (JOSEException | BadJOSEException e) {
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
        return ProviderClaims.parse(claims.toJSONString());
    }

    private static SignedJWT parse(String token) throws SignInRejectedException {
        String remedy = "; configure the provider to sign with RS256 or ES256, without encryption";
        try {
            SignedJWT jwt = SignedJWT.parse(token);
            if (!ALGORITHMS.contains(jwt.getHeader().getAlgorithm())) {
                throw new SignInRejectedException(
                        "token is signed with " + jwt.getHeader().getAlgorithm() + remedy);
            }
            return jwt;
        } catch (ParseException e) {
            throw new SignInRejectedException("token is not a signed JWT" + remedy);
        }
    }

    private static String explain(BadJWTException failure) {
        if (failure.equals(BadJWTExceptions.EXPIRED_EXCEPTION)
                || failure.equals(BadJWTExceptions.IAT_CLAIM_AHEAD_EXCEPTION)) {
            return "ID token has expired or is not valid yet; if it is new, compare the clocks of the manager and the provider";
        }
        return "invalid ID token: " + failure.getMessage();
    }

    /** Verifies that a UserInfo response describes the given user, and its signature if it has one (section 5.3.2). */
    public ProviderClaims verifyUserInfo(String response, String subject) throws SignInRejectedException {
        ProviderClaims claims = ProviderClaims.parse(response.startsWith("{") ? response : verifiedPayload(response));
        if (!claims.subject().equals(subject)) {
            throw new SignInRejectedException(
                    "the 'sub' claim of the UserInfo response is missing or names another user");
        }
        return claims;
    }

    private String verifiedPayload(String userInfo) throws SignInRejectedException {
        var processor = new DefaultJWTProcessor<SecurityContext>();
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, new ImmutableJWKSet<>(keys)));
        JWTClaimsSet issuer = new JWTClaimsSet.Builder()
                .issuer(validator.getExpectedIssuer().getValue())
                .build();
        processor.setJWTClaimsSetVerifier(
                new DefaultJWTClaimsVerifier<>(validator.getClientID().getValue(), issuer, null));
        try {
            return processor.process(parse(userInfo), null).toString();
        } catch (JOSEException | BadJOSEException | SignInRejectedException e) {
            throw new SignInRejectedException("invalid UserInfo response: " + e.getMessage());
        }
    }
}
