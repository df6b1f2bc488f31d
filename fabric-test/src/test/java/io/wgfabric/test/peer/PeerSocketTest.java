package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.FabricSocketFactory;
import io.wgfabric.test.TestFabric;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Runs the same tests on the JDK's sockets and on a peer's, and then tests what only a peer's sockets do. */
@Tag("peer")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PeerSocketTest {
    private TestFabric fabric;
    private FabricPeer web;
    private FabricPeer db;

    @BeforeAll
    void start() throws IOException {
        fabric = TestFabric.start();
        web = fabric.addPeer("web");
        db = fabric.addPeer("db");
        Connection.assertConnects(web, db);
    }

    @AfterAll
    void stop() throws IOException {
        fabric.close();
    }

    @Nested
    final class Jdk extends SocketContractTest {
        Jdk() {
            super(Host.JDK, Host.JDK);
        }
    }

    @Nested
    final class OverlayIpv4 extends SocketContractTest {
        OverlayIpv4() {
            super(Host.of(web, Inet4Address.class), Host.of(db, Inet4Address.class));
        }
    }

    @Nested
    final class OverlayIpv6 extends SocketContractTest {
        OverlayIpv6() {
            super(Host.of(web, Inet6Address.class), Host.of(db, Inet6Address.class));
        }
    }

    @Test
    void connectsToItself() throws IOException {
        Connection.assertConnects(db, db);
    }

    @Test
    void neverUsesTheHostNetwork() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (var host = new ServerSocket(0, 0, loopback)) {
            assertThrows(
                    NoRouteToHostException.class, () -> web.connect(loopback.getHostAddress(), host.getLocalPort()));
        }
        assertThrows(BindException.class, () -> db.serverSocketFactory().createServerSocket(0, 0, loopback));
        assertThrows(UnknownHostException.class, () -> web.connect("missing", 80));
    }

    @Test
    void factoryClassSelectsAPeerByName() throws IOException {
        assertThrows(SocketException.class, new FabricSocketFactory()::createSocket);
        assertThrows(SocketException.class, new FabricSocketFactory("missing")::createSocket);
        try (ServerSocket listener = db.listen(80);
                var connection =
                        new Connection(new FabricSocketFactory("web").createSocket("db", 80), listener.accept())) {
            assertTrue(web.addresses().contains(connection.server().getInetAddress()));
        }
    }

    @Test
    void connectEndsOnTimeoutCloseAndInterrupt() throws IOException {
        var silent = InetSocketAddress.createUnresolved("10.120.9.9", 80);
        assertThrows(
                SocketTimeoutException.class,
                () -> web.socketFactory().createSocket().connect(silent, 50));

        Socket socket = web.socketFactory().createSocket();
        Background closed = Background.blockedIn(() -> socket.connect(silent));
        socket.close();
        closed.assertFails(SocketException.class);

        Background interrupted =
                Background.blockedIn(() -> web.socketFactory().createSocket().connect(silent));
        interrupted.thread().interrupt();
        interrupted.assertFails(InterruptedIOException.class);
    }
}
