package io.wgfabric.peer.internal.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** A proxy server whose overlay is the loopback interface. Tests play both the client and the target. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class ProxyTestBase {
    static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    static final InetSocketAddress ANY_PORT = new InetSocketAddress(LOOPBACK, 0);
    static final int MAX_SESSIONS = 4;

    /** Knows the names {@code a} and {@code b} and the documentation addresses, which all lead to loopback. */
    static final SocketProvider OVERLAY = new HostSocketProvider() {
        @Override
        public List<InetAddress> resolve(String host) throws UnknownHostException {
            if (!host.matches("a|b|192\\.0\\.2\\.1|2001:db8:[0:]+1")) {
                throw new UnknownHostException(host + " is unknown");
            }
            return List.of(LOOPBACK);
        }
    };

    private final List<Closeable> resources = new ArrayList<>();
    final ProxyServer server = register(new ProxyServer(MAX_SESSIONS));
    final ServerSocket target;
    final int port;

    ProxyTestBase() {
        try {
            target = register(new ServerSocket(0, 50, LOOPBACK));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        port = target.getLocalPort();
    }

    @AfterEach
    void closeResources() throws IOException {
        for (Closeable resource : resources) {
            resource.close();
        }
    }

    final <T extends Closeable> T register(T resource) {
        resources.add(resource);
        return resource;
    }

    final Socket connect(InetSocketAddress proxy) throws IOException {
        server.start();
        return register(new Socket(proxy.getAddress(), proxy.getPort()));
    }

    final Socket accept() throws IOException {
        return register(target.accept());
    }

    final void awaitSessions(int count) {
        Awaitility.await().until(() -> server.sessionCount() == count);
    }

    /** Sends text in which a bar stands for CRLF, and {@code PORT} for the target's port. */
    final void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(expand(text).getBytes(StandardCharsets.ISO_8859_1));
    }

    final void expect(Socket socket, String text) throws IOException {
        String expected = expand(text);
        for (int i = 0; i < expected.length(); i++) {
            assertEquals(
                    expected.substring(0, i + 1),
                    expected.substring(0, i) + (char) socket.getInputStream().read());
        }
    }

    /** Checks that text arrives unchanged. */
    final void pass(Socket from, Socket to, String text) throws IOException {
        send(from, text);
        expect(to, text);
    }

    private String expand(String text) {
        return text.replace("|", "\r\n").replace("PORT", Integer.toString(port));
    }

    static String readAll(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }

    static void expectReset(Socket socket) {
        assertThrows(SocketException.class, () -> readAll(socket));
    }

    static DatagramPacket receive(DatagramSocket socket) throws IOException {
        var packet = new DatagramPacket(new byte[ProxyLimits.MAX_DATAGRAM_BYTES], ProxyLimits.MAX_DATAGRAM_BYTES);
        socket.receive(packet);
        return packet;
    }
}
