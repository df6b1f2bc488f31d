package io.wgfabric.manager.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.api.ApiProblemType;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.client.model.CreateTokenResponse;
import io.wgfabric.manager.client.model.NodeInfo;
import io.wgfabric.manager.http.JdkHttpServerAdapter;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.internal.client.CreatedOperatorCredential;
import io.wgfabric.manager.internal.client.RestFabricClient;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client against an embedded manager on a random loopback address. */
@Timeout(120)
class FabricClientTest {
    @TempDir
    private Path directory;

    private EmbeddedManager manager;
    private HttpsServer server;
    private RestFabricClient client;

    @BeforeEach
    void startManager() throws IOException {
        String host = "127.79." + ThreadLocalRandom.current().nextInt(256) + ".1";
        manager = EmbeddedManager.builder(directory, List.of(host), "0123456789abcdef".repeat(2))
                .self(host)
                .start();
        server = HttpsServer.create(manager.address(), 0);
        server.setHttpsConfigurator(JdkHttpServerAdapter.tls(manager.tls().context()));
        server.createContext(RequestHandler.API_PREFIX, new JdkHttpServerAdapter(manager.handler()));
        server.setExecutor(task -> new Thread(task).start());
        server.start();
        manager.ready().join();
        client = RestFabricClient.open(directory.resolve("operator.json"));
    }

    @AfterEach
    void stopManager() {
        manager.close();
        server.stop(0);
    }

    private static void assertDecodesAllFields(ManagerResponse<?> response) {
        assertFalse(response.isStale());
        assertEquals(response.json().toString(), Json.mapper().writeValueAsString(response.value()));
    }

    @Test
    void decodesResponsesWithoutLoss() {
        ManagerResponse<CreateTokenResponse> created =
                client.createToken(CreateTokenRequest.builder().tags("web").build());
        assertDecodesAllFields(created);
        assertDecodesAllFields(client.getToken(created.value().info().id().text()));
        Stream.of(client.getStatus(), client.listNodes(), client.listTokens(), client.listPools(), client.getDns())
                .forEach(FabricClientTest::assertDecodesAllFields);
        assertDecodesAllFields(client.readAuditLog(false, null, 10));
    }

    @Test
    void callsOperationsWithoutATypedMethod() {
        record Mesh(String topology) {}
        assertEquals(
                new Mesh("mesh"),
                client.call("GET", "/v1/mesh", null, Mesh.class).value());
        assertThrows(IllegalArgumentException.class, () -> client.call("GET", "@example.org/", null, Mesh.class));
    }

    @Test
    void reportsProblemTypes() throws IOException {
        CreatedOperatorCredential created =
                client.createOperator("dashboard", OperatorRole.VIEWER).value();
        RestFabricClient viewer =
                RestFabricClient.open(Files.writeString(directory.resolve("viewer.json"), created.file()));
        FabricClientException forbidden = assertThrows(FabricClientException.class, viewer::removePolicy);
        assertEquals(403, forbidden.status());

        client.revokeOperator("dashboard");
        FabricClientException revoked = assertThrows(FabricClientException.class, viewer::listNodes);
        assertTrue(revoked.is(ApiProblemType.UNAUTHENTICATED) && revoked.isRejection(), revoked.type());

        server.stop(0);
        RestFabricClient offline = RestFabricClient.open(directory.resolve("operator.json"));
        FabricClientException unreachable = assertThrows(FabricClientException.class, offline::getStatus);
        assertEquals("unreachable", unreachable.type());
    }

    @Test
    void joinsPagesAndKeepsUnknownFieldsAndStaleness() {
        server.createContext("/v1/nodes", FabricClientTest::serveNodesOfNewerManager);
        AtomicInteger staleReads = new AtomicInteger();

        ManagerResponse<List<NodeInfo>> nodes =
                client.withStaleListener(staleReads::incrementAndGet).listNodes();

        assertEquals(
                List.of("web-1", "web-2"),
                nodes.value().stream().map(node -> node.name().text()).toList());
        assertNull(nodes.value().get(0).heartbeat());
        assertEquals("eu", nodes.json().at("/1/placement/region").asString());
        assertTrue(nodes.isStale());
        assertEquals(1, staleReads.get());
    }

    @Test
    void refusesToDecodePolicyWithUnknownField() {
        server.createContext("/v1/policy", exchange -> respond(exchange, """
                {"version":1,"policy":{"rules":[{"from":["*"],"to":["*"],"until":"2030-01-01"}]}}
                """.getBytes(StandardCharsets.UTF_8)));
        var failure = assertThrows(
                FabricClientException.class, () -> client.getPolicy().value());
        assertEquals("unreadable", failure.type());
        assertEquals(
                "2030-01-01",
                client.getPolicy().json().at("/policy/rules/0/until").asString());
    }

    private static void serveNodesOfNewerManager(HttpExchange exchange) throws IOException {
        boolean last = "after=1".equals(exchange.getRequestURI().getQuery());
        byte[] page = """
                {"items":[{"id":"n-000000000000%1$s","name":"web-%1$s","status":"offline",
                  "statusSince":"2026-03-01T00:00:00Z","placement":{"region":"eu"}}]%2$s}
                """.formatted(last ? 2 : 1, last ? "" : ",\"next\":\"1\",\"stale\":true")
                .getBytes(StandardCharsets.UTF_8);
        respond(exchange, page);
    }

    private static void respond(HttpExchange exchange, byte[] body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }
}
