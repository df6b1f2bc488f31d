package io.wgfabric.manager.internal.rest;

import io.wgfabric.manager.internal.identity.WebUiSessionStore;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** A test HTTP client for one manager, with an optional credential. It validates responses against openapi.json. */
public final class TestRestClient {
    private final String baseUrl;
    private final HttpClient http;
    private final @Nullable String bearer;

    public TestRestClient(int port, SSLContext tls, @Nullable String bearer) {
        this(
                "https://127.0.0.1:" + port,
                HttpClient.newBuilder().sslContext(tls).build(),
                bearer);
    }

    private TestRestClient(String baseUrl, HttpClient http, @Nullable String bearer) {
        this.baseUrl = baseUrl;
        this.http = http;
        this.bearer = bearer;
    }

    /** Returns a client that sends another credential over the same connection. */
    TestRestClient withBearer(String credential) {
        return new TestRestClient(baseUrl, http, credential);
    }

    private HttpRequest.Builder request(String path) {
        HttpRequest.Builder builder =
                HttpRequest.newBuilder(URI.create(baseUrl + path)).timeout(Duration.ofSeconds(20));
        if (path.equals(TestIdentities.SIGN_IN_PATH)) {
            builder.header("Cookie", WebUiSessionStore.COOKIE + "-attempt=" + TestIdentities.ATTEMPT.secret());
        }
        return bearer == null ? builder : builder.header("Authorization", "Bearer " + bearer);
    }

    public TestResponse send(String method, String path) throws IOException, InterruptedException {
        return execute(request(path).method(method, BodyPublishers.noBody()).build());
    }

    public TestResponse send(String method, String path, Object body) throws IOException, InterruptedException {
        if (body instanceof byte[] bytes) {
            return execute(request(path)
                    .method(method, BodyPublishers.ofByteArray(bytes))
                    .build());
        }
        String text = body instanceof String string ? string : Json.mapper().writeValueAsString(body);
        return execute(
                request(path).method(method, BodyPublishers.ofString(text)).build());
    }

    /** Sends a request with an idempotency key. The body is JSON text or an object to serialize. */
    public TestResponse send(String method, String path, @Nullable Object body, String idempotencyKey)
            throws IOException, InterruptedException {
        String text = body instanceof String string ? string : Json.mapper().writeValueAsString(body);
        return execute(request(path)
                .header("Idempotency-Key", idempotencyKey)
                .method(method, body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(text))
                .build());
    }

    /** Opens a stream and closes it at once. Returns the error response, or null if the stream was opened. */
    @Nullable TestResponse tryOpenStream(String path) throws IOException, InterruptedException {
        HttpResponse<InputStream> response = http.send(request(path).build(), BodyHandlers.ofInputStream());
        try (InputStream body = response.body()) {
            if (response.statusCode() == 200) {
                return null;
            }
            return toTestResponse(response, new String(body.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    public TestResponse getWithVersion(HttpClient.Version version, String path)
            throws IOException, InterruptedException {
        return execute(request(path).version(version).build());
    }

    private TestResponse execute(HttpRequest request) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
        TestResponse result = toTestResponse(response, response.body());
        OpenApiValidator.PUBLISHED.assertConforms(
                request.method(), request.uri().getRawPath(), result);
        return result;
    }

    private static TestResponse toTestResponse(HttpResponse<?> response, String body) {
        return new TestResponse(
                response.statusCode(),
                body,
                response.headers().firstValue("content-type").orElse(""),
                response.headers().firstValue("retry-after").orElse(""),
                response.headers().firstValue("allow").orElse(""),
                response.headers().firstValue("fabric-stale").isPresent(),
                response.version());
    }

    /** Opens a stream, which the caller must close. */
    public InputStream openStream(String path) throws IOException, InterruptedException {
        HttpResponse<InputStream> response = http.send(request(path).build(), BodyHandlers.ofInputStream());
        if (response.statusCode() != 200) {
            throw new IOException("unexpected HTTP status " + response.statusCode());
        }
        return response.body();
    }
}
