package io.wgfabric.agent.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class ControlClientTest {
    /** The length of the TLS record header that precedes a ClientHello. */
    private static final int TLS_HEADER_BYTES = 5;

    /**
     * Closes each connection during the TLS handshake, like a manager that is shutting down or has too many
     * connections.
     */
    private static void hangUp(ServerSocket manager) {
        while (!manager.isClosed()) {
            try (Socket connection = manager.accept()) {
                var unused = connection.getInputStream().readNBytes(TLS_HEADER_BYTES);
                connection.shutdownOutput();
                connection.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                // The client or the server socket may already be closed.
            }
        }
    }

    @Test
    void connectionClosedDuringHandshakeIsUnreachableNotUntrusted() throws Exception {
        try (ServerSocket manager = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            Thread serverThread = new Thread(() -> hangUp(manager), "manager");
            serverThread.setDaemon(true);
            serverThread.start();
            String address = "127.0.0.1:" + manager.getLocalPort();
            ControlClient client = new ControlClient(SSLContext.getDefault(), List.of(address), null);
            ControlException thrown = assertThrows(
                    ControlException.class,
                    () -> client.callOnce(address, "GET", "/healthz", null, Void.class, Duration.ofSeconds(5)));
            assertEquals("unreachable", thrown.slug());
            assertEquals(
                    "manager " + address
                            + " closed the connection: it is shutting down or has too many connections; try again",
                    thrown.getMessage());
        }
    }

    private static String address(ServerSocket manager) {
        return "127.0.0.1:" + manager.getLocalPort();
    }

    /** Returns whether a client connects within the timeout. The connection is left open without a response. */
    private static boolean acceptsConnection(ServerSocket manager, List<Socket> connections, Duration timeout)
            throws IOException {
        manager.setSoTimeout(Math.toIntExact(timeout.toMillis()));
        try {
            return connections.add(manager.accept());
        } catch (SocketTimeoutException e) {
            return false;
        }
    }

    @Test
    void keepsSecondaryManagerUntilIndexChanges() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        List<Socket> connections = new ArrayList<>();
        try (ServerSocket preferred = new ServerSocket(0, 5, loopback);
                ServerSocket second = new ServerSocket(0, 5, loopback);
                ServerSocket third = new ServerSocket(0, 5, loopback)) {
            List<String> managers = List.of(address(preferred), address(second), address(third));
            ControlClient client = new ControlClient(SSLContext.getDefault(), managers, null);
            List<ServerSocket> expected = List.of(second, second, third, second);
            int[] indexes = {0, 0, 1, 2};
            for (int i = 0; i < indexes.length; i++) {
                client.sendToSecondary(indexes[i], "/v1/heartbeat", "alive", Duration.ofMinutes(1));
                assertTrue(
                        acceptsConnection(expected.get(i), connections, Duration.ofSeconds(5)),
                        "secondary index " + indexes[i]);
            }
        } finally {
            for (Socket connection : connections) {
                connection.close();
            }
        }
    }

    @Test
    void skipsUnresponsiveSecondaryManager() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        List<Socket> connections = new ArrayList<>();
        try (ServerSocket preferred = new ServerSocket(0, 5, loopback);
                ServerSocket unresponsive = new ServerSocket(0, 5, loopback);
                ServerSocket third = new ServerSocket(0, 5, loopback)) {
            List<String> managers = List.of(address(preferred), address(unresponsive), address(third));
            ControlClient client = new ControlClient(SSLContext.getDefault(), managers, null);
            client.sendToSecondary(0, "/v1/heartbeat", "alive", Duration.ofMinutes(1));
            assertTrue(acceptsConnection(unresponsive, connections, Duration.ofSeconds(5)));
            connections.remove(0).close();
            // The client detects the failure asynchronously.
            await().until(() -> {
                client.sendToSecondary(0, "/v1/heartbeat", "alive", Duration.ofMinutes(1));
                return acceptsConnection(third, connections, Duration.ofMillis(100));
            });
        } finally {
            for (Socket connection : connections) {
                connection.close();
            }
        }
    }

    /**
     * Verifies that the client tries the managers' overlay addresses if the underlay ones are unreachable. The fallback
     * lets a node receive netmaps through the tunnel from a manager whose address has changed.
     */
    @Test
    void fallsBackToOverlayAddressesWhenUnderlayIsUnreachable() throws Exception {
        List<Socket> connections = new ArrayList<>();
        try (ServerSocket overlay = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            ServerSocket closed = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
            closed.close();
            List<String> managers = List.of(address(closed));
            ControlClient client = new ControlClient(SSLContext.getDefault(), managers, null);
            client.setOverlayAddresses(List.of(address(overlay)));
            Thread clientThread = new Thread(
                    () -> assertThrows(
                            ControlException.class, () -> client.call("GET", "/v1/status", null, String.class)),
                    "client");
            clientThread.start();
            assertTrue(acceptsConnection(overlay, connections, Duration.ofSeconds(5)));
            assertEquals(managers, client.managers(), "managers() must not include overlay addresses");
            clientThread.interrupt();
            clientThread.join();
            connections.remove(0).close();
        }
    }
}
