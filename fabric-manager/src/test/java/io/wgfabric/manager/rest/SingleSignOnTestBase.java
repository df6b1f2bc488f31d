package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Command;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.oidc.OpenIdClient.SignInAttempt;
import io.wgfabric.manager.rest.auth.WebUiSessionStore;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** Runs a manager with an identity provider, and calls its handler directly so that a test can set the source address. */
@Timeout(60)
abstract class SingleSignOnTestBase {
    static final int ANONYMOUS_BURST = 100;
    static final String OFFICE = "192.0.2.1";

    /** The lifetime of the ID token with which {@link #signIn} opens a session. */
    static final Duration TOKEN_LIFETIME = Duration.ofMinutes(2);

    private static final SignInAttempt ATTEMPT = new SignInAttempt("secret", URI.create("https://m1/ui/"));

    final TestManager manager = TestManager.start(ANONYMOUS_BURST);
    FakeIdentityProvider provider;

    @BeforeEach
    void startProvider() throws IOException {
        provider = new FakeIdentityProvider(manager.clock);
        manager.submit(new Command.SetIdentityProvider(provider.settings()));
    }

    @AfterEach
    void stop() {
        provider.close();
        manager.close();
    }

    CompletableFuture<RestResponse> send(
            String source, String method, String path, Map<String, String> headers, Object body) {
        byte[] json = Json.mapper().writeValueAsBytes(body);
        return manager.service
                .handle(new RestRequest(
                        method, path, null, headers::get, json, source, null, RestRequest.Connection.NOOP))
                .toCompletableFuture();
    }

    CompletableFuture<RestResponse> getSession(Map<String, String> headers) {
        return send(OFFICE, "GET", "/v1/session", headers, "");
    }

    int status(Map<String, String> headers) throws Exception {
        return getSession(headers).get().status();
    }

    static Map<String, String> bearer(String idToken) {
        return Map.of("Authorization", "Bearer " + idToken);
    }

    CompletableFuture<RestResponse> redeem(String source, String code) {
        Map<String, String> headers =
                Map.of("Host", "m1", "Cookie", WebUiSessionStore.COOKIE + "-attempt=" + ATTEMPT.secret());
        return send(source, "POST", "/v1/sign-in", headers, Map.of("code", code, "state", ATTEMPT.state()));
    }

    /** Signs in as a browser does, and returns the session's request headers. */
    Map<String, String> signIn(String subject) throws Exception {
        long expiry = manager.clock.instant().plus(TOKEN_LIFETIME).getEpochSecond();
        provider.nextIdToken = provider.sign(provider.claims(subject, "alice")
                .claim("nonce", ATTEMPT.nonce())
                .claim("exp", expiry));
        RestResponse response = redeem(OFFICE, "code").get();
        assertEquals(201, response.status(), new String(response.body(), StandardCharsets.UTF_8));
        return Map.of(
                "Cookie", response.headers().getOrDefault("Set-Cookie", "").replaceFirst(";.*", ""));
    }
}
