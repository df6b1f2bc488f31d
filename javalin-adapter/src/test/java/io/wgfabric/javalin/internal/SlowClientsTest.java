package io.wgfabric.javalin.internal;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Revision;
import io.wgfabric.manager.internal.rest.RestService;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the defenses against slow clients that hold connections open (Slowloris attacks). */
@Tag("slow")
class SlowClientsTest {
    private static final int CLIENTS_PER_KIND = 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** How long to wait for unauthenticated connections to close. Authenticated ones may idle twice as long. */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(15);

    /**
     * The per-client connection limit in the tests that use {@link #smallLimits}. It applies to authenticated clients.
     */
    private static final int MAX_PER_MEMBER = 3;

    private static final ConnectionLimits LIMITS = new ConnectionLimits(
            Duration.ofSeconds(8),
            ConnectionLimits.DEFAULT.unauthenticatedIdle(),
            Duration.ofSeconds(4),
            Duration.ofSeconds(3),
            Duration.ofSeconds(4),
            Duration.ofSeconds(8),
            ConnectionLimits.DEFAULT.maxUnauthenticated(),
            ConnectionLimits.DEFAULT.maxAuthenticated(),
            ConnectionLimits.DEFAULT.maxPerPrincipal(),
            ConnectionLimits.DEFAULT.bodyKib());

    private static final byte[] NO_SETTINGS = {};

    /** A SETTINGS_INITIAL_WINDOW_SIZE of 0, which prevents the server from sending any response body. */
    private static final byte[] ZERO_WINDOW = {0, 4, 0, 0, 0, 0};

    private static TestManager manager;

    @BeforeAll
    static void start() {
        manager = TestManager.start(RestServer.frontend(LIMITS));
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    /** An I/O operation that a slow client repeats. It fails once the connection is closed. */
    private interface ClientAction {
        void run() throws IOException;
    }

    private record SlowClient(SlowClientKind kind, RawSocketClient client, ClientAction action) {
        boolean isOpen() {
            try {
                action.run();
                return true;
            } catch (IOException e) {
                return false;
            }
        }
    }

    private enum SlowClientKind {
        TCP_ONLY {
            @Override
            SlowClient open() throws Exception {
                return silent(RawSocketClient.tcp(manager));
            }
        },
        PARTIAL_CLIENT_HELLO {
            @Override
            SlowClient open() throws Exception {
                byte[] hello = RawSocketClient.clientHello(manager);
                RawSocketClient client = RawSocketClient.tcp(manager);
                client.write(Arrays.copyOf(hello, hello.length / 2));
                return silent(client);
            }
        },
        SLOW_CLIENT_HELLO {
            @Override
            SlowClient open() throws Exception {
                byte[] hello = RawSocketClient.clientHello(manager);
                RawSocketClient client = RawSocketClient.tcp(manager);
                int[] next = {0};
                return new SlowClient(this, client, () -> {
                    client.write(new byte[] {hello[Math.min(next[0]++, hello.length - 1)]});
                    requireOpen(client);
                });
            }
        },
        HANDSHAKE_ONLY {
            @Override
            SlowClient open() throws Exception {
                return silent(RawSocketClient.tls(manager, "http/1.1"));
            }
        },
        SLOW_HEADERS {
            @Override
            SlowClient open() throws Exception {
                return trickling("GET /healthz HTTP/1.1\r\nHost: a\r\nX: ", "x");
            }
        },
        SLOW_SECOND_REQUEST_HEADERS {
            @Override
            SlowClient open() throws Exception {
                return trickling(
                        "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\nGET /healthz HTTP/1.1\r\nHost: a\r\nX: ", "x");
            }
        },
        SLOW_BODY {
            @Override
            SlowClient open() throws Exception {
                return trickling("POST /v1/join HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\n{", " ");
            }
        },
        UNREAD_RESPONSES {
            @Override
            SlowClient open() throws Exception {
                return trickling("GET /openapi.json HTTP/1.1\r\nHost: a\r\n\r\n".repeat(100), "\r\n");
            }
        },
        PINGS_ONLY {
            @Override
            SlowClient open() throws Exception {
                RawSocketClient client = RawSocketClient.http2(manager, NO_SETTINGS);
                return new SlowClient(this, client, () -> ping(client));
            }
        },
        ZERO_FLOW_CONTROL_WINDOW {
            @Override
            SlowClient open() throws Exception {
                RawSocketClient client = RawSocketClient.http2(manager, ZERO_WINDOW);
                for (int stream = 1; stream < 20; stream += 2) {
                    client.write(RawSocketClient.getRequestFrame(stream, "/openapi.json"));
                }
                return new SlowClient(this, client, () -> ping(client));
            }
        };

        abstract SlowClient open() throws Exception;

        SlowClient silent(RawSocketClient client) {
            return new SlowClient(this, client, () -> requireOpen(client));
        }

        SlowClient trickling(String start, String repeated) throws Exception {
            RawSocketClient client = RawSocketClient.tls(manager, "http/1.1");
            client.write(start);
            return new SlowClient(this, client, () -> client.write(repeated));
        }

        static void requireOpen(RawSocketClient client) throws IOException {
            if (!client.isOpen(1)) {
                throw new IOException("closed");
            }
        }

        static void ping(RawSocketClient client) throws IOException {
            client.write(RawSocketClient.frame(RawSocketClient.PING, 0, 0, new byte[8]));
        }
    }

    @Test
    void slowClientsAreDisconnectedWithoutBlockingOthers() throws Exception {
        TestManager.JoinedNode node = manager.join("watching");
        // Authenticate: the server closes an unauthenticated connection, which could race with the next request.
        TestRestClient normal = manager.operatorClient();
        try (BufferedReader watch = new BufferedReader(
                new InputStreamReader(manager.clientFor(node).openStream("/v1/watch"), StandardCharsets.UTF_8))) {
            assertEquals(NetmapStreamClient.KEEPALIVE, watch.readLine());
            assertTrue(String.valueOf(watch.readLine()).contains("netmap"));
            List<SlowClient> slow = new ArrayList<>();
            try {
                open(slow);
                List<SlowClient> open = new ArrayList<>(slow);
                await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(200)).until(() -> {
                    assertStatus(200, normal.send("GET", "/readyz"));
                    assertEquals(List.of(), threadsBlockedOnClient());
                    open.removeIf(client -> !client.isOpen());
                    return open.isEmpty();
                });
            } finally {
                for (SlowClient client : slow) {
                    client.client().close();
                }
            }
            assertEquals(
                    NetmapStreamClient.KEEPALIVE,
                    watch.readLine(),
                    "watch stream should have received keepalives in the meantime");
            manager.join("later");
            await().atMost(TIMEOUT).until(() -> watch.readLine().contains("\"delta\""));
        }
        await().atMost(TIMEOUT).until(() -> unauthenticatedConnections(manager.operatorClient()) == 0);
    }

    private static int unauthenticatedConnections(TestRestClient operator) throws Exception {
        String name = "fabric_connections_unauthenticated ";
        return operator.send("GET", "/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToInt(line -> (int) Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the names and stacks of the HTTP server's threads that are blocked on a client. */
    private static List<String> threadsBlockedOnClient() {
        List<String> waiting = new ArrayList<>();
        Thread.getAllStackTraces().forEach((thread, stack) -> {
            boolean blocks = Arrays.stream(stack)
                    .anyMatch(frame -> frame.getClassName().startsWith("org.eclipse.jetty.util.Blocker"));
            if (thread.getName().startsWith("fabric-rest") && blocks) {
                waiting.add(thread.getName() + Arrays.toString(stack));
            }
        });
        return waiting;
    }

    /** Returns low connection limits for a test. Each source address may upload {@code bodies} bodies at once. */
    private static ConnectionLimits smallLimits(int maxUnauthenticated, int bodies) {
        Duration longTimeout = Duration.ofMinutes(5);
        int kib = RestService.MAX_BODY_BYTES / 1024 + 1;
        return new ConnectionLimits(
                longTimeout,
                longTimeout,
                longTimeout,
                longTimeout,
                longTimeout,
                longTimeout,
                maxUnauthenticated,
                100,
                MAX_PER_MEMBER,
                ConnectionLimits.SOURCE_SHARE_DIVISOR * bodies * kib);
    }

    @Test
    void rejectsOnlyAnonymousBodiesWhileSourceBufferLimitIsReached() throws Exception {
        int limit = 3;
        try (TestManager limited = TestManager.start(RestServer.frontend(smallLimits(100, limit)))) {
            TestRestClient normal = limited.anonymousClient();
            assertStatus(200, normal.send("GET", "/readyz"));
            RawSocketClient slow = RawSocketClient.http2(limited, NO_SETTINGS);
            byte[] post = RawSocketClient.headerBlock("POST", "/v1/join");
            for (int stream = 1; stream < 2 * limit; stream += 2) {
                slow.write(RawSocketClient.frame(RawSocketClient.HEADERS, RawSocketClient.END_HEADERS, stream, post));
            }
            // A request rejected before its body is read may end with a stream reset (RFC 9113 section 8.1), which Java
            // 17 reports as an exception.
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> normal.send("POST", "/v1/tokens", "{}").status() == 503);
            assertStatus(400, limited.operatorClient().send("POST", "/v1/tokens", "{}"));
            assertStatus(200, normal.send("GET", "/readyz"));
            slow.close();
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> normal.send("POST", "/v1/tokens", "{}").status() == 401);
        }
    }

    /**
     * Verifies that one client cannot lock out others by using up all connections. This holds even for clients at the
     * same address.
     */
    @Test
    void evictsOldestUnauthenticatedConnectionAtLimit() throws Exception {
        int limit = 3;
        try (TestManager limited = TestManager.start(RestServer.frontend(smallLimits(limit, 100)))) {
            // This client is authenticated, so it does not count toward the limit.
            TestRestClient authenticated = limited.operatorClient();
            assertStatus(200, authenticated.send("GET", "/healthz"));
            List<RawSocketClient> silent = new ArrayList<>();
            // Connect sequentially, because the server may accept concurrent connections in any order.
            for (int i = 1; i <= limit; i++) {
                int expected = i;
                silent.add(RawSocketClient.tcp(limited));
                await().atMost(TIMEOUT).until(() -> unauthenticatedConnections(authenticated) == expected);
            }

            assertStatus(200, limited.anonymousClient().send("GET", "/healthz"));

            await().atMost(TIMEOUT).until(() -> !silent.get(0).isOpen(100));
            assertTrue(silent.get(limit - 1).isOpen(1));
            assertEquals(limit, unauthenticatedConnections(authenticated));
            assertStatus(200, authenticated.send("GET", "/healthz"));
            for (RawSocketClient client : silent) {
                client.close();
            }
        }
    }

    @Test
    void evictsOldestConnectionOfMemberAtLimit() throws Exception {
        try (TestManager limited = TestManager.start(RestServer.frontend(smallLimits(100, 100)))) {
            SSLContext member = limited.join("many").tls();
            TestRestClient operator = limited.operatorClient();
            List<RawSocketClient> connections = new ArrayList<>();
            for (int i = 0; i <= MAX_PER_MEMBER; i++) {
                connections.add(RawSocketClient.tls(limited, member, "http/1.1"));
                // In TLS 1.3 the client finishes first, so wait to keep the server's handshakes in order.
                await().atMost(TIMEOUT).until(() -> unauthenticatedConnections(operator) == 0);
            }

            await().atMost(TIMEOUT).until(() -> !connections.get(0).isOpen(100));
            assertTrue(connections.get(MAX_PER_MEMBER).isOpen(1));
            for (RawSocketClient client : connections) {
                client.close();
            }
        }
    }

    @Test
    void connectionThatCarriedAHeartbeatOutlivesTheIdleTimeout() throws Exception {
        SSLContext member = manager.join("idle").tls();
        byte[] heartbeat = Json.write(Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "0", "kernel")
                .build());
        try (RawSocketClient reporting = RawSocketClient.tls(manager, member, "http/1.1")) {
            reporting.write(
                    "POST /v1/heartbeat HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: "
                            + heartbeat.length + "\r\n\r\n");
            reporting.write(heartbeat);
            assertEquals('H', reporting.read());
            // Two idle timeouts in a row exceed the deadline for the next request too.
            for (int i = 0; i < 2; i++) {
                try (RawSocketClient silent = RawSocketClient.tls(manager, member, "http/1.1")) {
                    await().atMost(TIMEOUT).until(() -> !silent.isOpen(100));
                }
            }
            // The first read may return the rest of the response.
            assertTrue(reporting.isOpen(100));
            assertTrue(reporting.isOpen(100));
        }
    }

    /**
     * Tests that a manager closes unauthenticated connections soon after responding. Otherwise, one client could
     * exhaust the manager's memory with occasional requests.
     */
    @Test
    void closesUnauthenticatedConnectionSoonAfterResponse() throws Exception {
        try (TestManager limited = TestManager.start()) {
            TestRestClient authenticated = limited.operatorClient();
            // On a busy host, a connection may be closed before it is counted.
            await().atMost(TIMEOUT).until(() -> {
                assertStatus(200, limited.anonymousClient().send("GET", "/healthz"));
                return unauthenticatedConnections(authenticated) > 0;
            });
            await().atMost(SHORT_TIMEOUT).until(() -> unauthenticatedConnections(authenticated) == 0);
            assertStatus(200, authenticated.send("GET", "/healthz"));
        }
    }

    private static void open(List<SlowClient> clients) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            List<Callable<SlowClient>> tasks = new ArrayList<>();
            for (int i = 0; i < CLIENTS_PER_KIND; i++) {
                for (SlowClientKind kind : SlowClientKind.values()) {
                    // When many tests run in parallel, a handshake may exceed the server's timeout, so retry.
                    tasks.add(() -> await().pollDelay(Duration.ZERO)
                            .atMost(TIMEOUT)
                            .ignoreExceptionsInstanceOf(IOException.class)
                            .until(kind::open, Objects::nonNull));
                }
            }
            for (Future<SlowClient> opened : threads.invokeAll(tasks)) {
                clients.add(opened.get());
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
