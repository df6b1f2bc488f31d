package io.wgfabric.test.peer;

import static java.net.StandardProtocolFamily.UNIX;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.peer.ExposedPort;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.test.TestFabric;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests channels and exposed ports, on one cluster. */
@Tag("peer")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ExposedPortTest {
    /** More than the buffers of a new connection hold. */
    private static final int RESPONSE_BYTES = 8 << 20;

    private TestFabric fabric;
    private FabricPeer web;
    private FabricPeer db;

    /** A server behind an exposed port. */
    private record Server(ExposedPort exposed, ServerSocketChannel listener) implements AutoCloseable {
        static Server start(FabricPeer peer, StandardProtocolFamily family) throws IOException {
            ServerSocketChannel listener = ServerSocketChannel.open(family);
            if (family == StandardProtocolFamily.UNIX) {
                ExposedPort exposed = peer.expose(0);
                return new Server(exposed, listener.bind(exposed.serverAddress()));
            }
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            return new Server(peer.expose(0, (InetSocketAddress) listener.getLocalAddress()), listener);
        }

        int port() {
            return exposed.port();
        }

        @Override
        public void close() throws IOException {
            listener.close();
            exposed.close(Duration.ZERO);
        }
    }

    @BeforeAll
    void start() throws IOException {
        fabric = TestFabric.start();
        web = fabric.addPeer("web", "eu", "web");
        db = fabric.addPeer("db", "db");
    }

    @AfterAll
    void stop() throws IOException {
        fabric.close();
    }

    @Test
    void channelsAreSelectableAndCloseEachDirectionSeparately() throws IOException {
        try (var server = Server.start(db, UNIX);
                SocketChannel client = web.openChannel("db", server.port());
                SocketChannel accepted = server.listener().accept();
                Selector selector = Selector.open()) {
            client.configureBlocking(false).register(selector, SelectionKey.OP_READ);
            assertEquals(0, selector.selectNow());
            accepted.write(ByteBuffer.wrap(new byte[] {1}));
            accepted.shutdownOutput();
            for (int expected : List.of(1, -1)) {
                assertEquals(1, selector.select(key -> {}));
                assertEquals(expected, client.read(ByteBuffer.allocate(8)));
            }
            client.write(ByteBuffer.wrap(new byte[] {2, 3}));
            client.shutdownOutput();
            assertArrayEquals(
                    new byte[] {2, 3}, Channels.newInputStream(accepted).readAllBytes());
            assertEquals(db.id(), web.destination(client).orElseThrow().id());
            assertEquals(Optional.empty(), db.destination(client));
        }
    }

    @Test
    void identifiesCallersOnlyOnItsOwnPrivateSocket() throws IOException {
        try (var server = Server.start(db, UNIX)) {
            Path directory = ((UnixDomainSocketAddress) server.exposed().serverAddress())
                    .getPath()
                    .getParent();
            assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)));
            for (InetAddress address : db.addresses()) {
                try (Socket client = web.connect(address.getHostAddress(), server.port());
                        SocketChannel accepted = server.listener().accept()) {
                    SocketAddress local = accepted.getLocalAddress();
                    SocketAddress remote = accepted.getRemoteAddress();
                    assertEquals(
                            Set.of("eu", "web"),
                            db.caller(local, remote).orElseThrow().tags());
                    assertEquals(
                            client.getLocalSocketAddress(),
                            server.exposed().remoteEndpoint(remote).orElseThrow());
                    assertEquals(
                            client.getRemoteSocketAddress(),
                            server.exposed().localEndpoint(remote).orElseThrow());

                    assertEquals(Optional.empty(), web.caller(local, remote));
                    assertEquals(Optional.empty(), db.caller(UnixDomainSocketAddress.of("/run/public"), remote));
                    assertEquals(Optional.empty(), db.caller(local, client.getLocalSocketAddress()));
                    assertEquals(Optional.empty(), db.caller(local, UnixDomainSocketAddress.of("")));
                }
            }
        }
    }

    @Test
    void refusesCallersWhileNoServerListens() throws IOException {
        Path socket;
        try (ExposedPort exposed = db.expose(80)) {
            socket = ((UnixDomainSocketAddress) exposed.serverAddress()).getPath();
            assertTrue(isRefused(db, 80));
            ServerSocketChannel.open(UNIX).bind(exposed.serverAddress()).close();
            assertTrue(isRefused(db, 80));
            assertThrows(BindException.class, () -> db.listen(80));
        }
        assertFalse(Files.exists(socket.getParent()));
        db.listen(80).close();
    }

    @ParameterizedTest
    @EnumSource(names = {"UNIX", "INET"})
    void closingThePeerDeliversTheResponsesInProgress(StandardProtocolFamily family) throws Exception {
        FabricPeer stopping = fabric.addPeer(family.name().toLowerCase(Locale.ROOT));
        byte[] response = new byte[RESPONSE_BYTES];
        new Random(1).nextBytes(response);
        try (var server = Server.start(stopping, family);
                Socket client = web.connect(stopping.name().text(), server.port())) {
            SocketChannel accepted = server.listener().accept();
            Background closing = Background.run(stopping::close);
            await().until(() -> isRefused(stopping, server.port()));
            server.listener().close();
            Background writing = Background.run(() -> {
                try (accepted) {
                    accepted.write(ByteBuffer.wrap(response));
                }
            });
            // The end is read only after the peer has gone, so that a reset would discard it.
            byte[] received = Arrays.copyOf(client.getInputStream().readNBytes(RESPONSE_BYTES - 1), RESPONSE_BYTES);
            writing.join();
            closing.join();
            received[RESPONSE_BYTES - 1] = (byte) client.getInputStream().read();
            assertArrayEquals(response, received);
            assertEquals(-1, client.getInputStream().read());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"UNIX", "INET"})
    void resetsOnlyItsOwnConnectionsAfterTheTimeout(StandardProtocolFamily family) throws IOException {
        try (var closing = Server.start(db, family);
                var other = Server.start(db, family);
                Socket stuck = web.connect("db", closing.port());
                Socket client = web.connect("db", other.port());
                SocketChannel accepted = other.listener().accept()) {
            closing.exposed().close(Duration.ofMillis(50));
            assertThrows(SocketException.class, () -> stuck.getInputStream().read());
            accepted.write(ByteBuffer.wrap(new byte[] {1}));
            assertEquals(1, client.getInputStream().read());
            db.listen(closing.port()).close();
        }
    }

    @Test
    void survivesAHelperCrashAndFollowsThePolicy(@TempDir Path data) throws Exception {
        try (FabricPeer peer = fabric.addPeer(FabricPeer.builder(data)
                        .name("crashing")
                        .token(fabric.manager().tokens().issue().token()));
                var server = Server.start(peer, UNIX)) {
            ProcessHandle helper = ProcessResources.helper(data);
            helper.destroyForcibly();
            helper.onExit().join();
            FabricPeer guest = fabric.addPeer("guest");
            try (SocketChannel client = guest.openChannel("crashing", server.port());
                    SocketChannel accepted = server.listener().accept()) {
                fabric.setPolicy("rules: [{from: ['tag:web'], to: ['*']}]");
                assertEquals(-1, accepted.read(ByteBuffer.allocate(1)));
                assertEquals(Optional.empty(), peer.caller(accepted.getLocalAddress(), accepted.getRemoteAddress()));
                guest.close();
                assertFalse(client.isOpen());
            }
        }
    }

    @Test
    void sendsAProxyHeaderBeforeTheData() throws IOException {
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ExposedPort exposed =
                        db.exposeWithProxyProtocol(0, (InetSocketAddress) server.getLocalSocketAddress());
                Socket client = web.connect(db.addresses().get(0).getHostAddress(), exposed.port());
                Socket accepted = server.accept()) {
            client.getOutputStream().write(7);
            var in = new DataInputStream(accepted.getInputStream());
            assertEquals("0d0a0d0a000d0a515549540a2111", HexFormat.of().formatHex(in.readNBytes(14)));
            byte[] body = in.readNBytes(in.readUnsignedShort());
            assertArrayEquals(client.getLocalAddress().getAddress(), Arrays.copyOf(body, 4));
            assertTrue(new String(body, StandardCharsets.ISO_8859_1).endsWith(web.id() + "\341\0\3web\342\0\6eu,web"));
            assertEquals(7, in.read());
            assertEquals(Optional.empty(), db.caller(accepted));
        }
    }

    private boolean isRefused(FabricPeer peer, int port) throws IOException {
        try {
            web.connect(peer.name().text(), port).close();
            return false;
        } catch (ConnectException e) {
            return true;
        }
    }
}
