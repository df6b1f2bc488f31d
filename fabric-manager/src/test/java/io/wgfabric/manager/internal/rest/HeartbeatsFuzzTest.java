package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.fuzz.FuzzTestBase;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.internal.identity.WebUiSessionStore;
import io.wgfabric.manager.internal.server.ManagerHttpServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

/**
 * Sends heartbeats and the other requests of an authenticated peer to a manager. None may cause an internal error, either
 * at once or when an operator reads the result. An input consists of the method, path, query, body and headers.
 */
@Tag("extended")
final class HeartbeatsFuzzTest extends FuzzTestBase {
    private static final NodeId NODE = NodeId.of(1);
    private static final int REQUESTS_PER_MANAGER = 1_000;
    private static final int MAX_ERROR_BYTES = 2_048;
    private static final List<String> OPERATOR_PATHS =
            List.of("/v1/nodes", "/v1/nodes/" + NODE + "/tunnels", "/v1/status", "/v1/rollout", "/metrics");

    /** One line for each seed. The largest numbers are there because mutations of text rarely produce them. */
    private static final String HEARTBEAT_FIELDS = """
            "traffic":{"newestHandshakeSeconds":1,"oldestHandshakeSeconds":2,"receivedBytes":3,"sentBytes":4}
            "traffic":{"newestHandshakeSeconds":MAX,"oldestHandshakeSeconds":MAX,"receivedBytes":MAX,"sentBytes":MAX}
            "tunnels":["n-0000000000002 12","n-0000000000003 tls n-0000000000002"]
            "digest":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=","pendingHandshakes":["n-0000000000002"]
            "filterError":"a","failure":"b","reconcileError":"c"
            "exitSubnets":["198.51.100.0/24"],"declinedRoutes":["fd00::/8"]
            "forwarding":{"unreachableSubnets":["10.0.0.0/16"],"devices":[{"device":"n-0000000000003",\
            "endpoint":"[2001:db8::1]:1","handshakeMillis":MAX,"receivedBytes":MAX,"sentBytes":1}]}
            """;

    private final KeyPair keyPair = KeyPairs.generateP256();
    private final ServerSettings settings = TestCluster.settings("m1");
    private TestManager manager;
    private X509Certificate[] chain;
    private Map<String, String> placeholders;
    private int requests;

    HeartbeatsFuzzTest() {
        startManager();
    }

    private void startManager() {
        manager = TestManager.start(new NoHttpServer(), settings);
        LongStream.of(1, 2, 3).mapToObj(NodeId::of).forEach(manager::addPeer);
        SampleRequests.prepare("GET /v1/nodes/{id}/gateway-keys", NODE, manager);
        SampleRequests.prepare("POST /v1/nodes/{id}/keys", NODE, manager);
        var identity = new NodeIdentity(manager.context.keyring().cluster(), NodeRole.PEER, NODE);
        chain = new X509Certificate[] {
            manager.context.keyring().ca().issueNode(keyPair.getPublic(), identity, manager.clock.instant())
        };
        placeholders = Map.of(
                "{token}", manager.issueToken(NodeRole.PEER, 10).text(),
                "{device-token}", manager.issueToken(NodeRole.DEVICE, 10).text(),
                "MAX", Long.toString(Long.MAX_VALUE));
        requests = 0;
    }

    @AfterAll
    void stopManager() {
        manager.close();
    }

    @Override
    protected List<String> seeds() {
        // Some seeds are accepted only once.
        stopManager();
        startManager();
        List<String> seeds = new ArrayList<>();
        HEARTBEAT_FIELDS.lines().forEach(fields -> seeds.add(seed("POST /v1/heartbeat", heartbeatWith(fields))));
        seeds.add(seed("POST /v1/join", sample("POST /v1/join").replaceFirst("(?<=token\":\")[^\"]+", "{token}")));
        seeds.add(seed(
                "POST /v1/devices/join",
                sample("POST /v1/devices/join").replaceFirst("(?<=token\":\")[^\"]+", "{device-token}")));
        Stream.of(
                        "POST /v1/heartbeat",
                        "POST /v1/join",
                        "POST /v1/probe-results",
                        "POST /v1/nodes/{id}/keys",
                        "POST /v1/nodes/{id}/preshared-keys",
                        "POST /v1/nodes/{id}/certificate",
                        "PUT /v1/nodes/{id}/ipv6",
                        "PUT /v1/nodes/{id}/endpoints",
                        "PUT /v1/nodes/{id}/advertised-routes",
                        "GET /v1/nodes/{id}/tunnels",
                        "GET /v1/callers/10.0.0.3",
                        "GET /v1/netmap",
                        "GET /v1/watch")
                .forEach(route -> seeds.add(seed(route, sample(route))));
        seeds.add(seed("GET /v1/sign-in", "") + SEPARATOR + "Authorization: Bearer e30.e30.AA");
        seeds.add(seed("GET /v1/sign-in", "") + SEPARATOR + "Cookie: " + WebUiSessionStore.COOKIE + "=a; b=c");
        return seeds;
    }

    private String sample(String route) {
        return Objects.requireNonNullElse(SampleRequests.body(route, manager, keyPair), "");
    }

    private static String seed(String route, String body) {
        return String.join(
                SEPARATOR,
                route.replace(" ", SEPARATOR).replace("{id}", NODE.text()),
                route.startsWith("GET") ? "limit=1" : "",
                body,
                Heartbeat.INSTANCE_HEADER + ": a");
    }

    @Override
    protected boolean run(String input) throws Exception {
        String expanded = input;
        for (Map.Entry<String, String> placeholder : placeholders.entrySet()) {
            expanded = expanded.replace(placeholder.getKey(), placeholder.getValue());
        }
        List<String> parts = parts(expanded);
        if (parts.size() < 4) {
            return false;
        }
        RestResponse response = send(parts);
        boolean accepted = response.status() < 400;
        assertTrue(response.status() < 500, () -> text(response.body()));
        // An error may quote the request, with six bytes for each escaped character.
        assertTrue(accepted || response.body().length <= MAX_ERROR_BYTES + 6 * expanded.length(), "oversized error");
        boolean hasLeft = manager.view().node(NODE).isEmpty();
        if (accepted && !hasLeft && !parts.get(0).equals("GET")) {
            checkReaders();
        }
        if (hasLeft || response.status() == 429 || ++requests == REQUESTS_PER_MANAGER) {
            stopManager();
            startManager();
        }
        return accepted;
    }

    private void checkReaders() throws Exception {
        for (String path : OPERATOR_PATHS) {
            RestResponse response =
                    send(List.of("GET", path, "", "", "Authorization: Bearer " + manager.operator.reveal()));
            assertEquals(200, response.status(), path);
        }
        // Other managers must be able to read the heartbeat, and other nodes the netmap.
        manager.context.presence().last(NODE).ifPresent(report -> assertRoundTrip(report.heartbeat()));
        assertRoundTrip(Netmap.of(manager.view()).orElseThrow());
    }

    private static void assertRoundTrip(Object value) {
        assertEquals(value, Json.mapper().readValue(Json.mapper().writeValueAsBytes(value), value.getClass()));
    }

    private RestResponse send(List<String> parts) throws Exception {
        Function<String, @Nullable String> headers = name -> parts.stream()
                .skip(4)
                .filter(header -> header.startsWith(name + ": "))
                .map(header -> header.substring(name.length() + 2))
                .findFirst()
                .orElse(null);
        var request = new RestRequest(
                parts.get(0),
                parts.get(1),
                parts.get(2),
                headers,
                bytes(parts.get(3)),
                "192.0.2.1",
                chain,
                RestRequest.Connection.NOOP);
        // On this thread, whose allocations are measured.
        return manager.service.respond(request, null);
    }

    private static final class NoHttpServer implements ManagerHttpServer {
        @Override
        public void check(ServerSettings settings) {}

        @Override
        public AutoCloseable serve(
                RestService service,
                X509ExtendedKeyManager keys,
                X509ExtendedTrustManager trust,
                ServerSettings settings) {
            return service;
        }
    }

    private static String heartbeatWith(String fields) {
        return """
                {"epoch":1,"applied":5,"converged":4,"version":"1","maxFeatureLevel":1,"backend":"none","peers":1,\
                "caGeneration":1,"rejectedNetmaps":0,%s}""".formatted(fields);
    }
}
