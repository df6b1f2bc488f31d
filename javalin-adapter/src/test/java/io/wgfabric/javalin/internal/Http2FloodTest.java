package io.wgfabric.javalin.internal;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.manager.internal.rest.TestManager;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests that a manager closes connections that flood it with HTTP/2 frames. */
class Http2FloodTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int MAX_ITERATIONS = 200_000;
    private static final byte[] EMPTY = {};

    private static TestManager manager;

    @BeforeAll
    static void start() {
        manager = TestManager.start();
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    /** Asserts that the manager closes a connection flooded with HTTP/2 frames. The preamble is sent first. */
    private static void assertConnectionClosed(byte[] preamble, IntFunction<byte[]> frames) throws Exception {
        try (RawSocketClient client = RawSocketClient.http2(manager, EMPTY)) {
            client.write(preamble);
            CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
                try {
                    while (client.read() >= 0) {
                        // Drain the responses so that they do not fill the buffers.
                    }
                } catch (IOException e) {
                    // An I/O error also means that the connection was closed.
                }
            });
            assertThrows(
                    IOException.class,
                    () -> {
                        for (int i = 0; i < MAX_ITERATIONS; i++) {
                            client.write(frames.apply(i));
                        }
                    },
                    "server did not close the connection during the flood");
            await().atMost(TIMEOUT).until(reader::isDone);
        }
        assertStatus(200, manager.anonymousClient().send("GET", "/readyz"));
    }

    @Test
    void closesConnectionOnSettingsFlood() throws Exception {
        assertConnectionClosed(EMPTY, i -> RawSocketClient.frame(RawSocketClient.SETTINGS, 0, 0, EMPTY));
    }

    @Test
    void closesConnectionOnPingFlood() throws Exception {
        assertConnectionClosed(EMPTY, i -> RawSocketClient.frame(RawSocketClient.PING, 0, 0, new byte[8]));
    }

    /** Verifies that the manager closes a connection that rapidly opens and resets streams (CVE-2023-44487). */
    @Test
    void closesConnectionOnRapidReset() throws Exception {
        assertConnectionClosed(EMPTY, i -> {
            ByteArrayOutputStream frames = new ByteArrayOutputStream();
            int stream = 2 * i + 1;
            frames.writeBytes(RawSocketClient.getRequestFrame(stream, "/healthz"));
            frames.writeBytes(RawSocketClient.frame(RawSocketClient.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8}));
            return frames.toByteArray();
        });
    }

    /** Verifies that the manager closes a connection whose header block never ends (CVE-2024-27316). */
    @Test
    void closesConnectionOnContinuationFlood() throws Exception {
        byte[] block = RawSocketClient.headerBlock("GET", "/healthz");
        assertConnectionClosed(
                RawSocketClient.frame(RawSocketClient.HEADERS, RawSocketClient.END_STREAM, 1, block),
                i -> RawSocketClient.frame(RawSocketClient.CONTINUATION, 0, 1, new byte[1_024]));
    }
}
