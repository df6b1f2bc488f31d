package io.wgfabric.manager.internal.identity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.core.internal.identity.IdentityCommands.CreateOperator;
import io.wgfabric.core.internal.identity.IdentityCommands.RevokeOperator;
import io.wgfabric.manager.internal.rest.ApiAuthorizationFixture;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.OpenApiValidator;
import io.wgfabric.manager.internal.rest.SampleRequests;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.routing.CsrfGuard;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the lifecycle of web UI sessions and their protection against cross-site requests. */
@Tag("slow")
class WebSessionTest extends ManagerTestBase {
    private static final String[] SAME_ORIGIN_HEADERS = {CsrfGuard.HEADER, "1", "Sec-Fetch-Site", "same-origin"};

    private final HttpClient http = HttpClient.newBuilder()
            .sslContext(TlsContexts.context(manager.trustIgnoringExpiry()))
            .build();

    private HttpResponse<String> send(String method, String path, String body, String... headers)
            throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + manager.port() + path))
                        .timeout(Duration.ofSeconds(20))
                        .headers(headers)
                        .method(method, BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    private static String[] withCookie(String cookie, String... more) {
        return Stream.concat(Stream.of("Cookie", cookie), Arrays.stream(more)).toArray(String[]::new);
    }

    private HttpResponse<String> signIn(OperatorCredential credential) throws IOException, InterruptedException {
        return send("POST", "/v1/session", "", "Authorization", "Bearer " + credential.reveal());
    }

    private static String cookie(HttpResponse<String> signedIn) {
        return signedIn.headers().firstValue("set-cookie").orElse("").replaceFirst(";.*", "");
    }

    private int readStatus(String cookie) throws IOException, InterruptedException {
        return send("GET", "/v1/nodes", "", withCookie(cookie)).statusCode();
    }

    private HttpResponse<String> createToken(String... headers) throws IOException, InterruptedException {
        return send("POST", "/v1/tokens", "{\"role\":\"peer\"}", headers);
    }

    private OperatorCredential createOperator(OperatorRole role) {
        OperatorCredential credential = OperatorCredential.generate();
        manager.submit(new CreateOperator(new Operator(credential.id(), "other", role, credential.hash())));
        return credential;
    }

    private static String slug(HttpResponse<String> response) {
        return Json.mapper().readTree(response.body()).path("type").asString("").replace(ProblemDetails.PREFIX, "");
    }

    @Test
    void exchangesCredentialForHttpOnlySameSiteCookie() throws Exception {
        HttpResponse<String> signedIn = signIn(manager.operator);

        assertEquals(201, signedIn.statusCode(), signedIn.body());
        String setCookie = signedIn.headers().firstValue("set-cookie").orElse("");
        assertTrue(
                setCookie.matches("__Host-fabric=[A-Za-z0-9_-]{43}; Path=/; Secure; HttpOnly; SameSite=Strict"),
                setCookie);
        assertEquals("no-store", signedIn.headers().firstValue("cache-control").orElse(""));
        String secret = cookie(signedIn).substring(WebUiSessionStore.COOKIE.length() + 1);
        assertFalse(signedIn.body().contains(secret));
        assertFalse(signedIn.body().contains(manager.operator.reveal()));
        assertEquals(200, readStatus(cookie(signedIn)));
    }

    @Test
    void sessionHasPermissionsOfItsOperator() throws Exception {
        String viewer = cookie(signIn(createOperator(OperatorRole.VIEWER)));
        String admin = cookie(signIn(manager.operator));

        assertEquals(200, readStatus(viewer));
        assertEquals("not-allowed", slug(createToken(withCookie(viewer, SAME_ORIGIN_HEADERS))));
        assertEquals(201, createToken(withCookie(admin, SAME_ORIGIN_HEADERS)).statusCode());
    }

    @Test
    void sessionExpiresAfterIdleTimeout() throws Exception {
        String cookie = cookie(signIn(manager.operator));
        manager.clock.advance(WebUiSessionStore.IDLE_TIMEOUT.minusSeconds(1));
        assertEquals(200, readStatus(cookie));
        manager.clock.advance(WebUiSessionStore.IDLE_TIMEOUT.minusSeconds(1));
        assertEquals(200, readStatus(cookie));
        manager.clock.advance(WebUiSessionStore.IDLE_TIMEOUT);

        assertEquals(401, readStatus(cookie));
    }

    @Test
    void activeSessionExpiresAfterMaxLifetime() throws Exception {
        String cookie = cookie(signIn(manager.operator));
        Duration step = WebUiSessionStore.IDLE_TIMEOUT.minusSeconds(1);
        for (Duration elapsed = step;
                elapsed.compareTo(WebUiSessionStore.MAX_LIFETIME) < 0;
                elapsed = elapsed.plus(step)) {
            manager.clock.advance(step);
            assertEquals(200, readStatus(cookie));
        }
        manager.clock.advance(step);

        assertEquals(401, readStatus(cookie));
    }

    @Test
    void sessionCannotOpenAnotherSession() throws Exception {
        String cookie = cookie(signIn(manager.operator));

        HttpResponse<String> response = send("POST", "/v1/session", "", withCookie(cookie, SAME_ORIGIN_HEADERS));

        assertEquals(403, response.statusCode());
        assertTrue(response.headers().firstValue("set-cookie").isEmpty());
    }

    @Test
    void revokingOperatorEndsSessionImmediately() throws Exception {
        OperatorCredential other = createOperator(OperatorRole.ADMIN);
        String cookie = cookie(signIn(other));
        assertEquals(200, readStatus(cookie));

        manager.submit(new RevokeOperator(other.id()));

        assertEquals(401, readStatus(cookie));
        assertEquals(401, createToken(withCookie(cookie, SAME_ORIGIN_HEADERS)).statusCode());
    }

    private HttpResponse<String> redeemLink(String code) throws IOException, InterruptedException {
        return send("POST", "/v1/sign-in", "{\"code\":\"" + code + "\"}", SAME_ORIGIN_HEADERS);
    }

    @Test
    void rejectsUsedExpiredOrReplacedLink() throws Exception {
        String replaced = manager.newSignInCode();
        String code = manager.newSignInCode();
        assertEquals(401, redeemLink(replaced).statusCode());

        String cookie = cookie(redeemLink(code));
        assertEquals(200, readStatus(cookie));
        assertEquals(401, redeemLink(code).statusCode());
        HttpResponse<String> link = send("POST", "/v1/sign-in/links", "", withCookie(cookie, SAME_ORIGIN_HEADERS));
        assertEquals(403, link.statusCode());

        String expired = manager.newSignInCode();
        manager.clock.advance(WebUiSessionStore.LINK_LIFETIME);
        assertEquals(401, redeemLink(expired).statusCode());
    }

    @Test
    void providerOutageBlocksUsersButNotOperators() throws Exception {

        String provider = Objects.requireNonNull(SampleRequests.body("PUT /v1/identity-provider", manager));
        manager.operatorClient().send("PUT", "/v1/identity-provider", provider);

        assertEquals("provider-failed", slug(send("GET", "/v1/sign-in?begin=browser", "", SAME_ORIGIN_HEADERS)));
        HttpResponse<String> unsolicited =
                send("POST", "/v1/sign-in", "{\"code\":\"c\",\"state\":\"s\"}", SAME_ORIGIN_HEADERS);
        assertTrue(unsolicited.body().contains("not started in this browser"), unsolicited.body());
        assertEquals(200, readStatus(cookie(signIn(manager.operator))));
    }

    @Test
    void signOutInvalidatesSession() throws Exception {
        String cookie = cookie(signIn(manager.operator));

        HttpResponse<String> signedOut = send("DELETE", "/v1/session", "", withCookie(cookie, SAME_ORIGIN_HEADERS));

        assertEquals(204, signedOut.statusCode());
        assertTrue(signedOut.headers().firstValue("set-cookie").orElse("").startsWith("__Host-fabric=; Max-Age=0;"));
        assertEquals(401, readStatus(cookie));
    }

    @Test
    void sessionLimitEvictsOldestOfSameOperator() throws Exception {
        String otherCookie = cookie(signIn(createOperator(OperatorRole.VIEWER)));
        List<String> cookies = new ArrayList<>();
        for (int i = 0; i <= WebUiSessionStore.MAX_PER_OWNER; i++) {
            cookies.add(cookie(signIn(manager.operator)));
        }

        assertEquals(401, readStatus(cookies.get(0)));
        assertEquals(200, readStatus(cookies.get(1)));
        assertEquals(200, readStatus(cookies.get(WebUiSessionStore.MAX_PER_OWNER)));
        assertEquals(200, readStatus(otherCookie));
    }

    @Test
    void rejectsCrossSiteRequests() throws Exception {
        String cookie = cookie(signIn(manager.operator));
        String ownOrigin = "https://127.0.0.1:" + manager.port();
        int before = manager.view().tokens().size();
        for (String[] headers : List.of(
                withCookie(cookie),
                withCookie(cookie, CsrfGuard.HEADER, "1"),
                withCookie(cookie, "Sec-Fetch-Site", "same-origin"),
                withCookie(cookie, "Origin", ownOrigin),
                withCookie(cookie, CsrfGuard.HEADER, "1", "Sec-Fetch-Site", "cross-site"),
                withCookie(cookie, CsrfGuard.HEADER, "1", "Sec-Fetch-Site", "same-site"),
                withCookie(cookie, CsrfGuard.HEADER, "1", "Sec-Fetch-Site", "none"),
                withCookie(cookie, CsrfGuard.HEADER, "1", "Origin", "null"),
                withCookie(cookie, CsrfGuard.HEADER, "1", "Origin", "https://127.0.0.1"),
                withCookie(cookie, CsrfGuard.HEADER, "1", "Origin", "https://example.org"),
                withCookie(
                        cookie,
                        CsrfGuard.HEADER,
                        "1",
                        "Sec-Fetch-Site",
                        "same-origin",
                        "Origin",
                        "https://example.org"),
                withCookie(cookie, CsrfGuard.HEADER, "1", "Sec-Fetch-Site", "cross-site", "Origin", ownOrigin))) {
            HttpResponse<String> rejected = createToken(headers);

            assertEquals(
                    403,
                    rejected.statusCode(),
                    List.of(headers).subList(2, headers.length).toString());
            assertEquals(ProblemType.CROSS_SITE.slug(), slug(rejected));
        }
        String[] crossSite = withCookie(cookie, "Sec-Fetch-Site", "cross-site");
        assertEquals(403, send("GET", "/v1/nodes", "", crossSite).statusCode());
        assertEquals(before, manager.view().tokens().size());
        String[] sameOrigin = withCookie(cookie, CsrfGuard.HEADER, "1", "Origin", ownOrigin);
        assertEquals(201, createToken(sameOrigin).statusCode());
    }

    @Test
    void everyWriteRequiresSameOrigin() throws Exception {
        String cookie = cookie(signIn(manager.operator));
        OpenApiValidator openApi = OpenApiValidator.of(manager);
        int writeRoutes = 0;
        for (String route : openApi.routes()) {
            String[] parts = route.split(" ", 2);
            if (!parts[0].equals("GET") && openApi.isForOperators(route)) {
                NodeId node = ApiAuthorizationFixture.newNode(manager);
                String path = parts[1].replaceAll("\\{[a-z]+}", node.text());
                assertEquals(
                        ProblemType.CROSS_SITE.slug(), slug(send(parts[0], path, "{}", withCookie(cookie))), route);
                writeRoutes++;
            }
        }
        assertTrue(writeRoutes > 15, "expected more than 15 write routes for operators");
    }

    @Test
    void throttlesInvalidSessionCookiesByAddress() throws Exception {
        try (TestManager limited = TestManager.start(3)) {
            HttpClient client = HttpClient.newBuilder()
                    .sslContext(TlsContexts.context(limited.trust()))
                    .build();
            HttpRequest request = HttpRequest.newBuilder(
                            URI.create("https://127.0.0.1:" + limited.port() + "/v1/nodes"))
                    .header("Cookie", WebUiSessionStore.COOKIE + "=" + "A".repeat(43))
                    .timeout(Duration.ofSeconds(20))
                    .build();
            for (int i = 0; i < 3; i++) {
                assertEquals(401, client.send(request, BodyHandlers.ofString()).statusCode());
            }
            assertEquals(429, client.send(request, BodyHandlers.ofString()).statusCode());
        }
    }
}
