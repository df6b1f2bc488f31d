package io.wgfabric.manager.internal.identity;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jwt.JWTClaimsSet;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProvider;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.internal.oidc.OpenIdClient.SignInAttempt;
import io.wgfabric.manager.internal.rest.FakeIdentityProvider;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Runs a manager with an identity provider, and calls its handler directly so that a test can set the source address. */
@Timeout(60)
public abstract class SingleSignOnTestBase {
    public static final int ANONYMOUS_BURST = 100;
    public static final String OFFICE = "192.0.2.1";

    static final SignInAttempt ATTEMPT = new SignInAttempt("secret", URI.create("https://m1/ui/"));

    protected final TestManager manager = TestManager.start(ANONYMOUS_BURST);
    public FakeIdentityProvider provider;

    @BeforeEach
    void startProvider() throws IOException {
        provider = new FakeIdentityProvider(manager.clock);
        manager.submit(new SetIdentityProvider(provider.settings()));
    }

    @AfterEach
    void stop() {
        provider.close();
        manager.close();
    }

    protected CompletableFuture<RestResponse> send(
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

    protected int status(Map<String, String> headers) throws Exception {
        return getSession(headers).get().status();
    }

    static Map<String, String> bearer(String credential) {
        return Map.of("Authorization", "Bearer " + credential);
    }

    protected CompletableFuture<RestResponse> redeem(String source, String code) {
        return redeem(source, Map.of("code", code, "state", ATTEMPT.state()));
    }

    protected CompletableFuture<RestResponse> redeem(String source, Map<String, String> parameters) {
        Map<String, String> headers =
                Map.of("Host", "m1", "Cookie", WebUiSessionStore.COOKIE + "-attempt=" + ATTEMPT.secret());
        return send(source, "POST", "/v1/sign-in", headers, parameters);
    }

    /** Signs in as a browser does, and returns the session's request headers. */
    protected Map<String, String> signIn(String subject) throws Exception {
        provider.nextIdToken = provider.sign(provider.claims(subject, "alice").claim("nonce", ATTEMPT.nonce()));
        RestResponse response = redeem(OFFICE, "code").get();
        assertEquals(201, response.status(), new String(response.body(), StandardCharsets.UTF_8));
        return Map.of(
                "Cookie", response.headers().getOrDefault("Set-Cookie", "").replaceFirst(";.*", ""));
    }

    protected static JsonNode json(RestResponse response) {
        return Json.mapper().readTree(response.body());
    }

    protected static void assertResponse(int status, String text, RestResponse response) {
        String body = json(response).toString();
        assertEquals(status, response.status(), body);
        assertTrue(body.contains(text), body);
    }

    /** Sets the provider through the API, with the given settings in place of the defaults. */
    TestResponse configure(Map<String, Object> overrides) throws Exception {
        ObjectNode settings = Json.mapper().valueToTree(ProviderSettingsMapper.toSettings(provider.settings()));
        overrides.forEach(settings::putPOJO);
        return manager.operatorClient()
                .send("PUT", "/v1/identity-provider", Json.mapper().writeValueAsString(settings));
    }

    FakeIdentityProvider.Request lastRequest(String path) {
        return Objects.requireNonNull(provider.requests.get(path), path);
    }

    protected RestResponse poll(JsonNode device) throws Exception {
        return send(OFFICE, "POST", "/v1/sign-in/token", Map.of(), Map.of("grant", device.path("deviceCode")))
                .get();
    }

    protected RestResponse startDeviceSignIn() throws Exception {
        return send(OFFICE, "POST", "/v1/sign-in/device", Map.of(), "").get();
    }

    /** Signs in as the CLI does, with an ID token that has the given claims. */
    RestResponse signInTerminal(JWTClaimsSet.Builder claims) throws Exception {
        provider.nextIdToken = provider.sign(claims);
        return poll(json(startDeviceSignIn()));
    }

    String credential(JWTClaimsSet.Builder claims) throws Exception {
        RestResponse response = signInTerminal(claims);
        assertResponse(200, "credential", response);
        return json(response).path("credential").asString();
    }

    /** Lets one recheck interval pass, and waits until a session gets the given response. */
    void recheckUntil(Map<String, String> session, int status, String text) {
        manager.clock.advance(provider.settings().recheck());
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(
                        () -> assertResponse(status, text, getSession(session).get()));
    }

    /** Lets one recheck interval pass, and waits until the user alice has the given status. */
    void recheckUntil(String status) {
        manager.clock.advance(provider.settings().recheck());
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertEquals(
                        status,
                        manager.operatorClient()
                                .send("GET", "/v1/users/alice")
                                .json()
                                .at("/user/status")
                                .asString()));
    }

    JWTClaimsSet.Builder alice() {
        return provider.claims("1", "alice");
    }
}
