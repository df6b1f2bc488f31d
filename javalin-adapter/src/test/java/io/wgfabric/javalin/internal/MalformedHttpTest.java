package io.wgfabric.javalin.internal;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the HTTP server itself responds to malformed requests with problem documents. */
class MalformedHttpTest {
    private static TestManager manager;

    @BeforeAll
    static void start() {
        manager = TestManager.start();
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    private static SSLSocket connect() throws Exception {
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(null, new TrustManager[] {manager.trust()}, null);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", manager.port());
        socket.setSoTimeout(20_000);
        socket.startHandshake();
        return socket;
    }

    private static void write(SSLSocket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        socket.getOutputStream().flush();
    }

    private static String readAll(SSLSocket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static void assertProblem(int status, String slug, String response) {
        String[] parts = response.split("\r\n\r\n", 2);
        assertTrue(parts[0].startsWith("HTTP/1.1 " + status + " "), response);
        assertTrue(parts[0].contains("application/problem+json"), response);
        String body = parts[1].substring(parts[1].indexOf('{'), parts[1].lastIndexOf('}') + 1);
        assertEquals(
                ProblemDetails.PREFIX + slug,
                Json.mapper().readTree(body).path("type").asString(""));
        assertTrue(ProblemDetails.slugs().contains(slug));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "'invalid request line', 'NONSENSE\r\n\r\n', 400, invalid",
        "'missing Host header', 'GET /healthz HTTP/1.1\r\n\r\n', 400, invalid",
        "'path traversal', 'GET /%2e%2e/%00 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n', 400, invalid",
        "'unknown path', 'GET /x HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n', 404, not-found",
        "'wrong method', 'PUT /healthz HTTP/1.1\r\nHost: a\r\nConnection:" + " close\r\n\r\n', 405, method-not-allowed",
        "'oversized body', 'POST /v1/join HTTP/1.1\r\nHost: a\r\nContent-Length:" + " 999999\r\n\r\n', 413, too-large",
    })
    void rejectsMalformedRequestWithProblem(String description, String request, int status, String slug)
            throws Exception {
        try (SSLSocket socket = connect()) {
            write(socket, request);

            assertProblem(status, slug, readAll(socket));
        }
    }

    @Test
    void rejectsOversizedPathAndHeaders() throws Exception {
        String oversized = "x".repeat(RestRequest.MAX_HEADER_BYTES + 1);
        try (SSLSocket path = connect();
                SSLSocket header = connect()) {
            write(path, "GET /" + oversized + " HTTP/1.1\r\nHost: a\r\n\r\n");
            write(header, "GET /healthz HTTP/1.1\r\nHost: a\r\nX: " + oversized + "\r\n\r\n");

            assertProblem(414, "uri-too-long", readAll(path));
            assertProblem(431, "headers-too-large", readAll(header));
        }
    }

    @Test
    void truncatedBodyIsNotAnInternalError() throws Exception {
        try (SSLSocket socket = connect()) {
            write(socket, "POST /v1/join HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n{\"requestId\":");
            socket.shutdownOutput();
            String response = readAll(socket);

            if (!response.isEmpty()) {
                assertProblem(400, ProblemType.INVALID.slug(), response);
            }
        }
        assertEquals("0.0", manager.internalErrorCount(), "expected no internal errors");
    }

    /** Verifies that stalled uploads do not block other clients, even if they outnumber the server's threads. */
    @Test
    @Tag("slow")
    void stalledUploadsDoNotBlockOtherClients() throws Exception {
        List<SSLSocket> slowClients = new ArrayList<>();
        try {
            for (int i = 0; i < 80; i++) {
                SSLSocket socket = connect();
                slowClients.add(socket);
                write(socket, "POST /v1/join HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n{");
            }
            assertStatus(200, manager.anonymousClient().send("GET", "/readyz"));
            assertProblem(408, "too-slow", readAll(slowClients.get(0)));
        } finally {
            for (SSLSocket socket : slowClients) {
                socket.close();
            }
        }
    }
}
