package io.wgfabric.manager.oidc;

import com.nimbusds.jose.jwk.JWKSet;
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
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.security.IdentityProvider;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * OpenID Connect public client for one identity provider, built on the Nimbus SDK. Calls block for at most 10 seconds
 * per request. A rejection throws {@link SignInRejectedException}; any other {@link IOException} means that the
 * provider returned no usable response. Messages never contain tokens. Thread-safe.
 */
public final class OpenIdClient {
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int MAX_JWKS_BYTES = 256 << 10;

    /** Maximum time for a user to confirm a device sign-in, even if the provider allows more. */
    private static final long MAX_DEVICE_SECONDS = 900;

    /** Increase in the polling interval after a {@code slow_down} response (RFC 8628 section 3.5). */
    private static final long SLOW_DOWN_SECONDS = 5;

    /** The tokens that an identity provider issued. Without a refresh token, the sign-in ends with the ID token. */
    public record Tokens(String idToken, @Nullable String refreshToken) {
        @Override
        public String toString() {
            return "Tokens";
        }
    }

    /**
     * One browser sign-in attempt. All values are derived from a secret in the browser's cookie, so managers store no
     * state for unauthenticated clients.
     *
     * @param redirectUri the page to which the provider redirects the browser
     */
    public record SignInAttempt(String secret, URI redirectUri) {
        private String derive(String purpose) {
            return Bytes.sha256((purpose + "\n" + secret).getBytes(StandardCharsets.UTF_8))
                    .hex();
        }

        /** Returns the {@code state} that the redirect must carry (RFC 6749 section 10.12). */
        public String state() {
            return derive("state");
        }

        /** Returns the {@code nonce} that the ID token must contain. */
        public String nonce() {
            return derive("nonce");
        }

        private CodeVerifier verifier() {
            return new CodeVerifier(derive("verifier"));
        }

        @Override
        public String toString() {
            return "SignInAttempt[" + redirectUri + "]";
        }
    }

    private final OIDCProviderMetadata provider;
    private final ClientID clientId;

    private OpenIdClient(OIDCProviderMetadata provider, ClientID clientId) {
        this.provider = provider;
        this.clientId = clientId;
    }

    /** Discovers a provider's endpoints (OpenID Connect Discovery 1.0 section 4). */
    public static OpenIdClient discover(String issuer, String clientId) throws IOException {
        if (!IdentityProvider.isSecureUrl(issuer)) {
            throw new IOException("identity provider " + issuer + " must use HTTPS");
        }
        OIDCProviderMetadata metadata;
        try {
            metadata = OIDCProviderMetadata.resolve(new Issuer(issuer), TIMEOUT_MILLIS, TIMEOUT_MILLIS);
        } catch (GeneralException | IOException e) {
            throw providerError(issuer, e.getMessage());
        }
        return new OpenIdClient(metadata, new ClientID(clientId));
    }

    /** Returns the provider's browser sign-in URL (authorization code flow with PKCE, RFC 7636). */
    public URI authorizationUri(SignInAttempt attempt, List<String> scopes) throws IOException {
        return new AuthenticationRequest.Builder(ResponseType.CODE, scope(scopes), clientId, attempt.redirectUri())
                .endpointURI(requireSecure(provider.getAuthorizationEndpointURI(), "browser sign-in"))
                .state(new State(attempt.state()))
                .nonce(new Nonce(attempt.nonce()))
                .codeChallenge(attempt.verifier(), CodeChallengeMethod.S256)
                .build()
                .toURI();
    }

    public Tokens redeem(SignInAttempt attempt, String code) throws IOException {
        return extractTokens(requestTokens(
                new AuthorizationCodeGrant(new AuthorizationCode(code), attempt.redirectUri(), attempt.verifier())));
    }

    /** Exchanges a refresh token for new tokens. The identity provider refuses if the account is disabled. */
    public Tokens refresh(String refreshToken) throws IOException {
        Tokens refreshed = extractTokens(requestTokens(new RefreshTokenGrant(new RefreshToken(refreshToken))));
        return refreshed.refreshToken() == null ? new Tokens(refreshed.idToken(), refreshToken) : refreshed;
    }

    /**
     * Signs in with the device authorization flow (RFC 8628). Blocks until the user confirms in a browser, for at most
     * 15 minutes.
     *
     * @param prompt receives the URL to open and the code to enter or compare there
     */
    public Tokens signInDevice(List<String> scopes, BiConsumer<URI, String> prompt)
            throws IOException, InterruptedException {
        DeviceAuthorizationSuccessResponse device = authorizeDevice(scopes);
        prompt.accept(
                Objects.requireNonNullElse(device.getVerificationURIComplete(), device.getVerificationURI()),
                device.getUserCode().getValue());
        long interval = Math.max(1, device.getInterval());
        for (long waited = interval; waited < Math.min(device.getLifetime(), MAX_DEVICE_SECONDS); waited += interval) {
            TimeUnit.SECONDS.sleep(interval);
            TokenResponse response = requestTokens(new DeviceCodeGrant(device.getDeviceCode()));
            ErrorObject error = response.indicatesSuccess()
                    ? null
                    : response.toErrorResponse().getErrorObject();
            if (DeviceAuthorizationGrantError.SLOW_DOWN.equals(error)) {
                interval += SLOW_DOWN_SECONDS;
            } else if (!DeviceAuthorizationGrantError.AUTHORIZATION_PENDING.equals(error)) {
                return extractTokens(response);
            }
        }
        throw new SignInRejectedException("timed out waiting for the sign-in code to be confirmed");
    }

    private DeviceAuthorizationSuccessResponse authorizeDevice(List<String> scopes) throws IOException {
        HTTPRequest request = new DeviceAuthorizationRequest.Builder(clientId)
                .scope(scope(scopes))
                .endpointURI(requireSecure(provider.getDeviceAuthorizationEndpointURI(), "device sign-in"))
                .build()
                .toHTTPRequest();
        try {
            DeviceAuthorizationResponse response = DeviceAuthorizationResponse.parse(send(request));
            if (!response.indicatesSuccess()) {
                throw rejected(response.toErrorResponse().getErrorObject());
            }
            return response.toSuccessResponse();
        } catch (GeneralException e) {
            throw providerError(provider.getIssuer(), "invalid device authorization response");
        }
    }

    /** Fetches the provider's current signing keys. */
    public IdTokenVerifier fetchKeys() throws IOException {
        URI uri = requireSecure(provider.getJWKSetURI(), "keys");
        try {
            return new IdTokenVerifier(
                    provider.getIssuer(),
                    clientId,
                    JWKSet.load(uri.toURL(), TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_JWKS_BYTES));
        } catch (IOException | ParseException e) {
            throw providerError(provider.getIssuer(), "failed to fetch its signing keys");
        }
    }

    private TokenResponse requestTokens(AuthorizationGrant grant) throws IOException {
        HTTPRequest request = new TokenRequest.Builder(
                        requireSecure(provider.getTokenEndpointURI(), "tokens"), clientId, grant)
                .build()
                .toHTTPRequest();
        try {
            return OIDCTokenResponseParser.parse(send(request));
        } catch (GeneralException e) {
            throw providerError(provider.getIssuer(), "invalid token response");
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
            throw providerError(provider.getIssuer(), e.getMessage());
        }
        if (response.getStatusCode() >= 500 || response.getStatusCode() == 429) {
            throw providerError(provider.getIssuer(), "HTTP status " + response.getStatusCode());
        }
        return response;
    }

    private static Tokens extractTokens(TokenResponse response) throws SignInRejectedException {
        if (!(response instanceof OIDCTokenResponse success)) {
            throw rejected(response.toErrorResponse().getErrorObject());
        }
        OIDCTokens tokens = success.getOIDCTokens();
        if (tokens.getIDTokenString() == null) {
            throw new SignInRejectedException("identity provider returned no ID token");
        }
        RefreshToken refreshToken = tokens.getRefreshToken();
        return new Tokens(tokens.getIDTokenString(), refreshToken == null ? null : refreshToken.getValue());
    }

    private URI requireSecure(@Nullable URI endpoint, String purpose) throws IOException {
        if (endpoint == null || !IdentityProvider.isSecureUrl(endpoint.toString())) {
            throw providerError(provider.getIssuer(), "no HTTPS endpoint for " + purpose);
        }
        return endpoint;
    }

    private static Scope scope(List<String> scopes) {
        return new Scope(scopes.toArray(String[]::new));
    }

    private static SignInRejectedException rejected(ErrorObject error) {
        return new SignInRejectedException("identity provider rejected the request: "
                + (error.getDescription() == null ? error.getCode() : error.getDescription()));
    }

    private static IOException providerError(Object issuer, @Nullable String reason) {
        return new IOException("cannot use identity provider " + issuer + ": " + reason);
    }
}
