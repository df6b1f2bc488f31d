package io.wgfabric.javalin.internal;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.manager.internal.rest.RestService;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class HttpTransportTest {
    private static TestManager manager;

    @BeforeAll
    static void start() {
        manager = TestManager.start();
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    @Test
    void negotiatesHttp2() throws Exception {
        assertEquals(
                Version.HTTP_2,
                manager.anonymousClient().send("GET", "/healthz").version());
    }

    /** A client may discard the response if the reset has an error code (RFC 9113 section 8.1). */
    @Test
    void rejectionOfAnUnfinishedRequestResetsItsStreamWithoutError() throws Exception {
        try (RawSocketClient client = RawSocketClient.http2(manager, new byte[0])) {
            byte[] headers = RawSocketClient.headerBlock("POST", "/v1/relay/frames");
            client.write(RawSocketClient.frame(RawSocketClient.HEADERS, RawSocketClient.END_HEADERS, 1, headers));

            assertEquals(
                    401,
                    Json.mapper()
                            .readTree(client.awaitFrame(RawSocketClient.DATA).array())
                            .path("status")
                            .asInt());
            assertEquals(0, client.awaitFrame(RawSocketClient.RST_STREAM).getInt());
        }
    }

    @Test
    void supportsHttp11() throws Exception {
        TestResponse response = manager.anonymousClient().getWithVersion(Version.HTTP_1_1, "/healthz");

        assertEquals(Version.HTTP_1_1, response.version());
        assertStatus(200, response);
    }

    @Test
    void rootRedirectsToWebUi() throws Exception {
        HttpClient browser = HttpClient.newBuilder()
                .sslContext(TlsContexts.context(manager.trust()))
                .followRedirects(HttpClient.Redirect.NORMAL)
                .build();
        URI root = URI.create("https://127.0.0.1:" + manager.port() + "/");

        HttpResponse<String> page =
                browser.send(HttpRequest.newBuilder(root).build(), HttpResponse.BodyHandlers.ofString());

        assertEquals(root.resolve("/ui/"), page.uri());
        assertEquals(200, page.statusCode());
        assertStatus(404, manager.anonymousClient().send("DELETE", "/"));
    }

    @Test
    void supportsTls13() throws Exception {
        try (SSLSocket socket = socket("TLSv1.3")) {
            socket.startHandshake();

            assertEquals("TLSv1.3", socket.getSession().getProtocol());
        }
    }

    @Test
    void rejectsTls12() throws Exception {
        try (SSLSocket socket = socket("TLSv1.2")) {
            assertThrows(SSLHandshakeException.class, socket::startHandshake);
        }
    }

    private static SSLSocket socket(String protocol) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {manager.trust()}, null);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", manager.port());
        socket.setEnabledProtocols(new String[] {protocol});
        return socket;
    }

    @Test
    void foreignCertificateIsUnauthenticated() throws Exception {
        try (TestManager other = TestManager.start()) {
            TestManager.JoinedNode foreignNode = other.join("stranger");
            SSLContext foreignTls = other.tlsWithTrust(foreignNode, manager.trust());
            TestResponse response = new TestRestClient(manager.port(), foreignTls, null).send("GET", "/v1/netmap");

            assertStatus(401, response);
            assertProblem("unauthenticated", response);
        }
    }

    @Test
    void errorsUseProblemDetailsFormat() throws Exception {
        TestResponse response = manager.anonymousClient().send("GET", "/v1/nothing");

        assertStatus(404, response);
        assertEquals("application/problem+json", response.type());
        assertProblem("not-found", response);
        assertEquals(404, response.json().path("status").asInt());
        assertFalse(response.json().path("detail").asString().isEmpty());
    }

    @Test
    void rejectsUnsupportedMethod() throws Exception {
        assertProblem("method-not-allowed", manager.operatorClient().send("PUT", "/v1/tokens"));
    }

    @Test
    void rejectsOversizedBody() throws Exception {
        String large = "\"" + "x".repeat(RestService.MAX_BODY_BYTES) + "\"";

        assertProblem("too-large", manager.anonymousClient().send("POST", "/v1/join", large));
    }

    @Test
    void healthAndReadinessNeedNoCredential() throws Exception {
        assertStatus(200, manager.anonymousClient().send("GET", "/healthz"));
        assertStatus(200, manager.anonymousClient().send("GET", "/readyz"));
    }

    @Test
    void exportsClusterMetrics() throws Exception {
        manager.anonymousClient().send("POST", "/v1/join", "{}");
        manager.operatorClient().send("POST", "/v1/tokens", Map.of("role", "peer"));
        String metrics = manager.operatorClient().send("GET", "/metrics").body();

        for (String name : new String[] {
            "fabric_revision",
            "fabric_nodes{status=\"online\"}",
            "fabric_tokens",
            "fabric_raft_term",
            "fabric_raft_leader",
            "fabric_raft_commit_index",
            "fabric_joins_total{outcome=\"accepted\"}",
            "fabric_join_seconds_bucket",
            "fabric_http_rejections_total{reason=\"invalid\"}",
            "fabric_replication_rejections_total",
            "fabric_audit_rejections_pending",
            "fabric_watch_streams",
            "jvm_memory_used_bytes"
        }) {
            assertTrue(metrics.contains(name), "metric " + name + " is missing");
        }
    }

    @Test
    void clientRejectsServerWithUnknownCa() throws IOException {
        try (TestManager other = TestManager.start()) {
            TestRestClient client = new TestRestClient(manager.port(), TlsContexts.context(other.trust()), null);

            assertThrows(SSLHandshakeException.class, () -> client.send("GET", "/healthz"));
        }
    }
}
