package io.wgfabric.manager.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.jwk.source.RateLimitReachedException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.AuthorizationGrant;
import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.GeneralException;
import com.nimbusds.oauth2.sdk.RefreshTokenGrant;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.TokenResponse;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationGrantError;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationRequest;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationResponse;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationSuccessResponse;
import com.nimbusds.oauth2.sdk.device.DeviceCodeGrant;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.oauth2.sdk.token.RefreshToken;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponse;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponseParser;
import com.nimbusds.openid.connect.sdk.claims.IDTokenClaimsSet;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.IdentityProvider;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Speaks with one identity provider as a public client; Nimbus' library does the protocol and the checks. Each call
 * blocks for at most 10 seconds a request. A refusal is a {@link SignInRefusedException}; any other {@link IOException}
 * says that the provider gave no answer that can be used. No message has a token in it. Thread-safe.
 */
public final class OpenIdClient {
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int MAX_KEYS_BYTES = 256 << 10;

    /** The longest time that a person gets to confirm a device, whatever the provider allows. */
    private static final long MAX_DEVICE_SECONDS = 900;

    /** The seconds by which a provider's "slow down" lengthens the pause (RFC 8628 section 3.5). */
    private static final long SLOWER_SECONDS = 5;

    /** @param refresh null if the provider gives none; then a sign-in ends with its ID token */
    public record Tokens(String id, @Nullable String refresh) {
        @Override
        public String toString() {
            return "Tokens";
        }
    }

    /**
     * The contents of a genuine ID token.
     *
     * @param subject the provider's lasting id of the person
     * @param name his name for people, in printable ASCII
     */
    public record Claims(String subject, String name, List<String> groups, Instant issued, Instant expires) {}

    /**
     * One sign-in of a browser. All its values follow from a secret in the browser's cookie, so that a manager keeps
     * nothing for strangers.
     *
     * @param page the page to which the provider sends the browser back
     */
    public record Attempt(String secret, URI page) {
        private String derive(String purpose) {
            return Bytes.sha256((purpose + "\n" + secret).getBytes(StandardCharsets.UTF_8))
                    .hex();
        }

        /** Returns the {@code state} with which the browser must come back (RFC 6749 section 10.12). */
        public String state() {
            return derive("state");
        }

        /** Returns the {@code nonce} that the ID token must have. */
        public String nonce() {
            return derive("nonce");
        }

        private CodeVerifier verifier() {
            return new CodeVerifier(derive("verifier"));
        }

        @Override
        public String toString() {
            return "Attempt[" + page + "]";
        }
    }

    private final OIDCProviderMetadata provider;
    private final ClientID client;
    private final IDTokenValidator validator;

    private OpenIdClient(OIDCProviderMetadata provider, ClientID client) throws IOException {
        this.provider = provider;
        this.client = client;
        JWKSource<SecurityContext> keys = JWKSourceBuilder.<SecurityContext>create(
                        safe(provider.getJWKSetURI(), "keys").toURL(),
                        new DefaultResourceRetriever(TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_KEYS_BYTES))
                .refreshAheadCache(false)
                .build();
        validator = new IDTokenValidator(
                provider.getIssuer(),
                client,
                new JWSVerificationKeySelector<>(JWSAlgorithm.Family.SIGNATURE, keys),
                null);
    }

    /** Asks a provider where its endpoints are (OpenID Connect Discovery 1.0 section 4). */
    public static OpenIdClient discover(String issuer, String client) throws IOException {
        if (!IdentityProvider.isSecureUrl(issuer)) {
            throw new IOException("the identity provider " + issuer + " is not reached by https");
        }
        OIDCProviderMetadata metadata;
        try {
            metadata = OIDCProviderMetadata.resolve(new Issuer(issuer), TIMEOUT_MILLIS, TIMEOUT_MILLIS);
        } catch (GeneralException | IOException e) {
            throw failed(issuer, e.getMessage());
        }
        return new OpenIdClient(metadata, new ClientID(client));
    }

    /** Returns the provider's page at which a browser signs in (authorization code with PKCE, RFC 7636). */
    public URI authorization(Attempt attempt, List<String> scopes) throws IOException {
        return new AuthenticationRequest.Builder(ResponseType.CODE, scope(scopes), client, attempt.page())
                .endpointURI(safe(provider.getAuthorizationEndpointURI(), "browsers"))
                .state(new State(attempt.state()))
                .nonce(new Nonce(attempt.nonce()))
                .codeChallenge(attempt.verifier(), CodeChallengeMethod.S256)
                .build()
                .toURI();
    }

    /** Exchanges the code with which a browser came back. */
    public Tokens redeem(Attempt attempt, String code) throws IOException {
        return tokens(ask(new AuthorizationCodeGrant(new AuthorizationCode(code), attempt.page(), attempt.verifier())));
    }

    /** Asks for new tokens, which the provider gives only while the account is open. */
    public Tokens refresh(String refreshToken) throws IOException {
        Tokens next = tokens(ask(new RefreshTokenGrant(new RefreshToken(refreshToken))));
        return next.refresh() == null ? new Tokens(next.id(), refreshToken) : next;
    }

    /**
     * Signs a terminal in (RFC 8628). Blocks until the person has confirmed it in any browser, for at most 15 minutes.
     *
     * @param show gets the page to open, and the code to enter or compare there
     */
    public Tokens signInDevice(List<String> scopes, BiConsumer<URI, String> show)
            throws IOException, InterruptedException {
        DeviceAuthorizationSuccessResponse device = authorizeDevice(scopes);
        show.accept(
                Objects.requireNonNullElse(device.getVerificationURIComplete(), device.getVerificationURI()),
                device.getUserCode().getValue());
        long pause = Math.max(1, device.getInterval());
        for (long waited = pause; waited < Math.min(device.getLifetime(), MAX_DEVICE_SECONDS); waited += pause) {
            TimeUnit.SECONDS.sleep(pause);
            TokenResponse answer = ask(new DeviceCodeGrant(device.getDeviceCode()));
            ErrorObject error =
                    answer.indicatesSuccess() ? null : answer.toErrorResponse().getErrorObject();
            if (DeviceAuthorizationGrantError.SLOW_DOWN.equals(error)) {
                pause += SLOWER_SECONDS;
            } else if (!DeviceAuthorizationGrantError.AUTHORIZATION_PENDING.equals(error)) {
                return tokens(answer);
            }
        }
        throw new SignInRefusedException("nobody confirmed the code in time");
    }

    private DeviceAuthorizationSuccessResponse authorizeDevice(List<String> scopes) throws IOException {
        HTTPRequest request = new DeviceAuthorizationRequest.Builder(client)
                .scope(scope(scopes))
                .endpointURI(safe(provider.getDeviceAuthorizationEndpointURI(), "terminals"))
                .build()
                .toHTTPRequest();
        try {
            DeviceAuthorizationResponse answer = DeviceAuthorizationResponse.parse(send(request));
            if (!answer.indicatesSuccess()) {
                throw refused(answer.toErrorResponse().getErrorObject());
            }
            return answer.toSuccessResponse();
        } catch (GeneralException e) {
            throw failed(provider.getIssuer(), "its answer cannot be read");
        }
    }

    /**
     * Checks an ID token's signature, issuer and audience (OpenID Connect Core 1.0 section 3.1.3.7). It bears clocks
     * that are a minute apart, so the caller decides by {@link Claims#expires} when it ends.
     *
     * @param nonce null for a token that no browser has asked for
     */
    public Claims verify(String idToken, @Nullable String nonce, String groupsClaim) throws IOException {
        IDTokenClaimsSet claims;
        try {
            claims = validator.validate(SignedJWT.parse(idToken), nonce == null ? null : new Nonce(nonce));
        } catch (BadJWTException e) {
            throw new SignInRefusedException("this token has expired, or was made for something else");
        } catch (JOSEException | ParseException | BadJOSEException e) {
            // The keys are fetched again for a key that is not among them, but not for each stranger.
            if (e instanceof KeySourceException && !(e instanceof RateLimitReachedException)) {
                throw failed(provider.getIssuer(), "its keys cannot be fetched");
            }
            throw new SignInRefusedException("the identity provider has not signed this token");
        }
        String subject = claims.getSubject().getValue();
        String name = Stream.of("preferred_username", "email")
                .map(claims::getStringClaim)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(subject);
        return new Claims(
                subject,
                name.replaceAll("[^!-~]", "_"),
                Objects.requireNonNullElse(claims.getStringListClaim(groupsClaim), List.of()),
                claims.getIssueTime().toInstant(),
                claims.getExpirationTime().toInstant());
    }

    private TokenResponse ask(AuthorizationGrant grant) throws IOException {
        HTTPRequest request = new TokenRequest.Builder(safe(provider.getTokenEndpointURI(), "tokens"), client, grant)
                .build()
                .toHTTPRequest();
        try {
            return OIDCTokenResponseParser.parse(send(request));
        } catch (GeneralException e) {
            throw failed(provider.getIssuer(), "its answer cannot be read");
        }
    }

    private HTTPResponse send(HTTPRequest request) throws IOException {
        request.setConnectTimeout(TIMEOUT_MILLIS);
        request.setReadTimeout(TIMEOUT_MILLIS);
        request.setFollowRedirects(false);
        HTTPResponse response;
        try {
            response = request.send();
        } catch (IOException e) {
            throw failed(provider.getIssuer(), e.getMessage());
        }
        if (response.getStatusCode() >= 500 || response.getStatusCode() == 429) {
            throw failed(provider.getIssuer(), "status " + response.getStatusCode());
        }
        return response;
    }

    private static Tokens tokens(TokenResponse answer) throws SignInRefusedException {
        if (!(answer instanceof OIDCTokenResponse success)) {
            throw refused(answer.toErrorResponse().getErrorObject());
        }
        OIDCTokens tokens = success.getOIDCTokens();
        if (tokens.getIDTokenString() == null) {
            throw new SignInRefusedException("the identity provider gave no ID token");
        }
        RefreshToken refresh = tokens.getRefreshToken();
        return new Tokens(tokens.getIDTokenString(), refresh == null ? null : refresh.getValue());
    }

    private URI safe(@Nullable URI endpoint, String purpose) throws IOException {
        if (endpoint == null || !IdentityProvider.isSecureUrl(endpoint.toString())) {
            throw failed(provider.getIssuer(), "it has no endpoint with https for " + purpose);
        }
        return endpoint;
    }

    private static Scope scope(List<String> scopes) {
        return new Scope(scopes.toArray(String[]::new));
    }

    private static SignInRefusedException refused(ErrorObject error) {
        return new SignInRefusedException("the identity provider refuses: "
                + (error.getDescription() == null ? error.getCode() : error.getDescription()));
    }

    private static IOException failed(Object issuer, @Nullable String why) {
        return new IOException("the identity provider " + issuer + " cannot be used: " + why);
    }
}
