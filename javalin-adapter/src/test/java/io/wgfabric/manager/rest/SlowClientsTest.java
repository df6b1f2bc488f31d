package io.wgfabric.manager.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.javalin.http.ConnectionLimits;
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

/**
 * Opens connections that clients hold by doing little. All except the silent ones send something from time to time, so
 * that a timeout which begins anew with every byte would not end them.
 */
class SlowClientsTest {
    private static final int OF_EACH_KIND = 20;
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    /** Half of the time that a connection with a credential may be silent. */
    private static final Duration SOON = Duration.ofSeconds(15);

    /** The most connections of one member in {@link #few}. */
    private static final int OF_ONE_MEMBER = 3;

    /** The default limits, but with shorter times. */
    private static final ConnectionLimits LIMITS = new ConnectionLimits(
            Duration.ofSeconds(8),
            ConnectionLimits.DEFAULT.rest(),
            Duration.ofSeconds(4),
            Duration.ofSeconds(3),
            Duration.ofSeconds(4),
            Duration.ofSeconds(8),
            ConnectionLimits.DEFAULT.newcomers(),
            ConnectionLimits.DEFAULT.known(),
            ConnectionLimits.DEFAULT.knownOfOne(),
            ConnectionLimits.DEFAULT.bodyKib());

    private static final byte[] NO_SETTINGS = {};

    /** A SETTINGS_INITIAL_WINDOW_SIZE of 0, with which the server may send no byte of any answer's body. */
    private static final byte[] NO_WINDOW = {0, 4, 0, 0, 0, 0};

    @SuppressWarnings("NullAway.Init")
    private static LoneManager manager;

    @BeforeAll
    static void start() {
        manager = LoneManager.start(LIMITS);
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    /** The action that a slow client repeats until it fails because the connection is gone. */
    private interface Tick {
        void run() throws IOException;
    }

    private record Slow(Kind kind, RawClient client, Tick tick) {
        boolean isOpen() {
            try {
                tick.run();
                return true;
            } catch (IOException e) {
                return false;
            }
        }
    }

    private enum Kind {
        TCP_ALONE {
            @Override
            Slow open() throws Exception {
                return silent(RawClient.tcp(manager));
            }
        },
        HALF_A_CLIENT_HELLO {
            @Override
            Slow open() throws Exception {
                byte[] hello = RawClient.clientHello(manager);
                RawClient client = RawClient.tcp(manager);
                client.write(Arrays.copyOf(hello, hello.length / 2));
                return silent(client);
            }
        },
        DRIPPED_CLIENT_HELLO {
            @Override
            Slow open() throws Exception {
                byte[] hello = RawClient.clientHello(manager);
                RawClient client = RawClient.tcp(manager);
                int[] next = {0};
                return new Slow(this, client, () -> {
                    client.write(new byte[] {hello[Math.min(next[0]++, hello.length - 1)]});
                    requireOpen(client);
                });
            }
        },
        HANDSHAKE_ALONE {
            @Override
            Slow open() throws Exception {
                return silent(RawClient.tls(manager, "http/1.1"));
            }
        },
        DRIPPED_HEADERS {
            @Override
            Slow open() throws Exception {
                RawClient client = RawClient.tls(manager, "http/1.1");
                client.write("GET /healthz HTTP/1.1\r\nHost: a\r\nX: ");
                return new Slow(this, client, () -> client.write("x"));
            }
        },
        DRIPPED_HEADERS_OF_A_SECOND_REQUEST {
            @Override
            Slow open() throws Exception {
                RawClient client = RawClient.tls(manager, "http/1.1");
                client.write("GET /healthz HTTP/1.1\r\nHost: a\r\n\r\nGET /healthz HTTP/1.1\r\nHost: a\r\nX: ");
                return new Slow(this, client, () -> client.write("x"));
            }
        },
        DRIPPED_BODY {
            @Override
            Slow open() throws Exception {
                RawClient client = RawClient.tls(manager, "http/1.1");
                client.write("POST /v1/join HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\n{");
                return new Slow(this, client, () -> client.write(" "));
            }
        },
        UNREAD_ANSWERS {
            @Override
            Slow open() throws Exception {
                RawClient client = RawClient.tls(manager, "http/1.1");
                client.write("GET /openapi.json HTTP/1.1\r\nHost: a\r\n\r\n".repeat(100));
                return new Slow(this, client, () -> client.write("\r\n"));
            }
        },
        PINGS_ALONE {
            @Override
            Slow open() throws Exception {
                RawClient client = RawClient.http2(manager, NO_SETTINGS);
                return new Slow(this, client, () -> ping(client));
            }
        },
        ANSWERS_WITHOUT_A_WINDOW {
            @Override
            Slow open() throws Exception {
                RawClient client = RawClient.http2(manager, NO_WINDOW);
                for (int stream = 1; stream < 20; stream += 2) {
                    client.write(RawClient.frame(
                            RawClient.HEADERS,
                            RawClient.END_STREAM | RawClient.END_HEADERS,
                            stream,
                            RawClient.get("/openapi.json")));
                }
                return new Slow(this, client, () -> ping(client));
            }
        };

        abstract Slow open() throws Exception;

        Slow silent(RawClient client) {
            return new Slow(this, client, () -> requireOpen(client));
        }

        static void requireOpen(RawClient client) throws IOException {
            if (!client.isOpen(1)) {
                throw new IOException("closed");
            }
        }

        static void ping(RawClient client) throws IOException {
            client.write(RawClient.frame(RawClient.PING, 0, 0, new byte[8]));
        }
    }

    @Test
    @Tag("integration")
    void slowClientsOfAllKindsHoldUpNobodyAndAreCut() throws Exception {
        LoneManager.Joined node = manager.join("watching");
        // This client has a credential: a connection without one is closed after its answer, perhaps just at the next
        // request.
        Client normal = manager.operator();
        try (BufferedReader watch =
                new BufferedReader(new InputStreamReader(manager.as(node).open("/v1/watch"), StandardCharsets.UTF_8))) {
            assertTrue(String.valueOf(watch.readLine()).contains("netmap"));
            List<Slow> slow = new ArrayList<>();
            try {
                open(slow);
                List<Slow> open = new ArrayList<>(slow);
                await().atMost(PATIENCE).pollInterval(Duration.ofMillis(200)).until(() -> {
                    assertEquals(200, normal.ask("GET", "/readyz").status());
                    assertEquals(List.of(), threadsThatWaitForAClient());
                    open.removeIf(client -> !client.isOpen());
                    return open.isEmpty();
                });
            } finally {
                for (Slow client : slow) {
                    client.client().close();
                }
            }
            assertTrue(String.valueOf(watch.readLine()).contains("ping"), "what came meanwhile");
            manager.join("later");
            await().atMost(PATIENCE).until(() -> watch.readLine().contains("\"delta\""));
        }
        await().atMost(PATIENCE).until(() -> newcomers(manager.operator()) == 0);
    }

    /** Returns the number of connections that have shown no credential, as the server counts them. */
    private static int newcomers(Client operator) throws Exception {
        String name = "fabric_connections_new ";
        return operator.ask("GET", "/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToInt(line -> (int) Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns the server's threads that wait for a client. There are few threads, so each one that waits is missed by
     * the other clients.
     */
    private static List<String> threadsThatWaitForAClient() {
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

    /** @param bodies the bodies of unknown length that one source may send at once */
    private static ConnectionLimits few(int newcomers, int bodies) {
        Duration ages = Duration.ofMinutes(5);
        int kib = RestService.MAX_BODY_BYTES / 1024 + 1;
        return new ConnectionLimits(
                ages,
                ages,
                ages,
                ages,
                ages,
                ages,
                newcomers,
                100,
                OF_ONE_MEMBER,
                ConnectionLimits.SHARE * bodies * kib);
    }

    @Test
    void bodiesBeyondTheLimitOfTheirSourceAreRefusedUntilOthersAreWhole() throws Exception {
        int limit = 3;
        try (LoneManager guarded = LoneManager.start(few(100, limit))) {
            Client normal = guarded.operator();
            assertEquals(200, normal.ask("GET", "/readyz").status());
            RawClient slow = RawClient.http2(guarded, NO_SETTINGS);
            byte[] post = RawClient.block("POST", "/v1/join");
            for (int stream = 1; stream < 2 * limit; stream += 2) {
                slow.write(RawClient.frame(RawClient.HEADERS, RawClient.END_HEADERS, stream, post));
            }
            // A request that is refused before its body was read may end with a reset (RFC 9113, section 8.1), for
            // which Java 17 throws an exception.
            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> normal.ask("POST", "/v1/tokens", "{}").status() == 503);
            assertEquals(200, normal.ask("GET", "/readyz").status());
            slow.close();
            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> normal.ask("POST", "/v1/tokens", "{}").status() == 400);
        }
    }

    /** A client that holds all places must not keep out the next ones, nor those behind the same address. */
    @Test
    void ofTooManyNewcomersTheOldestGoesAndTheNewestIsServed() throws Exception {
        int limit = 3;
        try (LoneManager guarded = LoneManager.start(few(limit, 100))) {
            // This client has shown a credential, so it does not count as a newcomer.
            Client known = guarded.operator();
            assertEquals(200, known.ask("GET", "/healthz").status());
            List<RawClient> silent = new ArrayList<>();
            // The connections are opened one after the other, since the server may accept simultaneous ones in any
            // order.
            for (int i = 1; i <= limit; i++) {
                int there = i;
                silent.add(RawClient.tcp(guarded));
                await().atMost(PATIENCE).until(() -> newcomers(known) == there);
            }

            assertEquals(200, guarded.nobody().ask("GET", "/healthz").status());

            await().atMost(PATIENCE).until(() -> !silent.get(0).isOpen(100));
            assertTrue(silent.get(limit - 1).isOpen(1));
            assertEquals(limit, newcomers(known));
            assertEquals(200, known.ask("GET", "/healthz").status());
            for (RawClient client : silent) {
                client.close();
            }
        }
    }

    /** A peer's certificate opens no more places than its share; the oldest of its connections gives way. */
    @Test
    void ofTooManyConnectionsOfOneMemberTheOldestGoes() throws Exception {
        try (LoneManager guarded = LoneManager.start(few(100, 100))) {
            SSLContext member = guarded.join("many").tls();
            Client operator = guarded.operator();
            List<RawClient> all = new ArrayList<>();
            for (int i = 0; i <= OF_ONE_MEMBER; i++) {
                all.add(RawClient.tls(guarded, member, "http/1.1"));
                // In TLS 1.3 the client is done first, so the server might else finish two handshakes in another order.
                await().atMost(PATIENCE).until(() -> newcomers(operator) == 0);
            }

            await().atMost(PATIENCE).until(() -> !all.get(0).isOpen(100));
            assertTrue(all.get(OF_ONE_MEMBER).isOpen(1));
            for (RawClient client : all) {
                client.close();
            }
        }
    }

    /** One source must not take all memory with occasional requests that anybody may send. */
    @Test
    void whoHasShownNoCredentialIsGoneSoonAfterItsAnswer() throws Exception {
        try (LoneManager guarded = LoneManager.start(ConnectionLimits.DEFAULT)) {
            Client known = guarded.operator();
            for (int i = 0; i < 3; i++) {
                assertEquals(200, guarded.nobody().ask("GET", "/healthz").status());
            }
            assertEquals(3, newcomers(known));
            await().atMost(SOON).until(() -> newcomers(known) == 0);
            assertEquals(200, known.ask("GET", "/healthz").status());
        }
    }

    private static void open(List<Slow> into) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            List<Callable<Slow>> all = new ArrayList<>();
            for (int i = 0; i < OF_EACH_KIND; i++) {
                for (Kind kind : Kind.values()) {
                    // If many tests run at once, a handshake may take longer than this server waits for it.
                    all.add(() -> await().pollDelay(Duration.ZERO)
                            .atMost(PATIENCE)
                            .ignoreExceptionsInstanceOf(IOException.class)
                            .until(kind::open, Objects::nonNull));
                }
            }
            for (Future<Slow> opened : threads.invokeAll(all)) {
                into.add(opened.get());
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
