package io.wgfabric.protocol.internal.local;

import static io.wgfabric.protocol.internal.local.LocalApiMethod.PING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class LocalApiServerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Path socket;
    private final LocalApiServer server;

    LocalApiServerTest(@TempDir Path directory) {
        socket = directory.resolve("api.sock");
        server = echoServer(socket);
    }

    private static LocalApiServer echoServer(Path socket) {
        var server = new LocalApiServer(socket);
        server.register(PING, (argument, connection) -> Optional.of(argument));
        return server;
    }

    private static Optional<String> ping(Path socket, String argument) throws IOException {
        return LocalApiConnection.call(socket, PING, argument, TIMEOUT);
    }

    private ServerSocketChannel listenWithoutServing() throws IOException {
        return ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void servesRegisteredMethodsAndDeclinesOthers() throws IOException {
        server.start();

        assertEquals(Optional.of("a\0b"), ping(socket, "a\0b"));
        assertEquals(Optional.empty(), LocalApiConnection.call(socket, LocalApiMethod.GET_FILE_KEY, "", TIMEOUT));
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)));
    }

    @Test
    void passesErrorToClient() {
        server.register(PING, (argument, connection) -> {
            throw new IOException("no tunnel");
        });
        server.start();

        assertEquals(
                "no tunnel",
                assertThrows(IOException.class, () -> ping(socket, "")).getMessage());
    }

    @Test
    void closedServerLeavesNoFile() throws IOException {
        server.start();
        server.close();

        assertFalse(Files.exists(socket));
        assertEquals(Optional.empty(), ping(socket, ""));
    }

    @Test
    void killedNodeCountsAsStoppedUntilItRestarts() throws IOException {
        listenWithoutServing().close();
        assertEquals(Optional.empty(), ping(socket, "a"));

        server.start();
        assertEquals(Optional.of("a"), ping(socket, "a"));
    }

    @Test
    void hungNodeDoesNotCountAsStopped() throws IOException {
        ServerSocketChannel listener = listenWithoutServing();
        try (listener) {
            var thrown = assertThrows(
                    IOException.class, () -> LocalApiConnection.call(socket, PING, "", Duration.ofMillis(50)));

            assertEquals(
                    "the node does not respond on " + socket + "; check its log, or restart it", thrown.getMessage());
        }
    }

    @Test
    void rejectsOversizedRequestsWithoutLeakingConnections() throws IOException {
        server.start();
        String oversized = "a".repeat(LocalApiConnection.MAX_REQUEST_BYTES);
        for (int i = 0; i < 100; i++) {
            assertThrows(IOException.class, () -> ping(socket, oversized));
        }

        assertEquals(Optional.of("a"), ping(socket, "a"));
    }

    @Test
    void servesDirectoryWhosePathIsTooLongForSocket() throws IOException {
        Path deep =
                Files.createDirectory(socket.resolveSibling("d".repeat(200))).resolve("api.sock");
        try (LocalApiServer other = echoServer(deep)) {
            other.start();

            assertEquals(Optional.of("a"), ping(deep, "a"));
        }
    }
}
