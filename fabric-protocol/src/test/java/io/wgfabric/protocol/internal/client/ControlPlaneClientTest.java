package io.wgfabric.protocol.internal.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeName;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ControlPlaneClientTest {
    /** The length of the TLS record header that precedes a ClientHello. */
    private static final int TLS_HEADER_BYTES = 5;

    /** The fatal TLS alert {@code user_canceled}, with which an overloaded manager refuses a connection. */
    private static final byte[] OVERLOAD_ALERT = {21, 3, 3, 0, 2, 2, 90};

    private final List<Socket> connections = new ArrayList<>();

    @AfterEach
    void closeConnections() throws IOException {
        for (Socket connection : connections) {
            connection.close();
        }
    }

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    /** Answers each ClientHello with the given bytes and closes the connection. Returns the count of connections. */
    private static AtomicInteger refuseHandshakes(ServerSocket manager, byte[] response) {
        AtomicInteger count = new AtomicInteger();
        Thread server = new Thread(() -> refuseHandshakes(manager, response, count), "manager");
        server.setDaemon(true);
        server.start();
        return count;
    }

    private static void refuseHandshakes(ServerSocket manager, byte[] response, AtomicInteger count) {
        while (!manager.isClosed()) {
            try (Socket connection = manager.accept()) {
                var unused = connection.getInputStream().readNBytes(TLS_HEADER_BYTES);
                count.incrementAndGet();
                connection.getOutputStream().write(response);
                connection.shutdownOutput();
                connection.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                // The client or the server socket may already be closed.
            }
        }
    }

    @Test
    void connectionClosedDuringHandshakeIsUnreachableNotUntrusted() throws Exception {
        try (ServerSocket manager = listen()) {
            refuseHandshakes(manager, new byte[0]);
            String address = "127.0.0.1:" + manager.getLocalPort();
            ControlPlaneClient client = new ControlPlaneClient(SSLContext.getDefault(), List.of(address), null);
            ControlPlaneException thrown = assertThrows(
                    ControlPlaneException.class,
                    () -> client.call("GET", "/healthz", null, Void.class, Duration.ofSeconds(5)));
            assertEquals("unreachable", thrown.slug());
            assertEquals(
                    "manager " + address
                            + " closed the connection: it is shutting down or has too many connections, or a"
                            + " proxy in front of it cannot connect; try again, then check the logs of both",
                    thrown.getMessage());
        }
    }

    /** A backoff is random and can be almost zero, so the test needs several nodes to see at least one wait. */
    @Test
    void joinBacksOffFromOverloadedManagerBeforeItTriesTheNext() throws Exception {
        try (ServerSocket first = listen();
                ServerSocket second = listen()) {
            AtomicInteger refusedByFirst = refuseHandshakes(first, OVERLOAD_ALERT);
            AtomicInteger refusedBySecond = refuseHandshakes(second, OVERLOAD_ALERT);
            List<Thread> nodes = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                nodes.add(startJoin(List.of(address(first), address(second))));
            }
            try {
                await("nodes that wait without having tried the second manager")
                        .until(() -> nodes.stream().allMatch(ControlPlaneClientTest::isBackingOff)
                                && refusedByFirst.get() > refusedBySecond.get());
                await("an attempt on the second manager").until(() -> refusedBySecond.get() > 0);
            } finally {
                for (Thread node : nodes) {
                    node.interrupt();
                    node.join();
                }
            }
        }
    }

    private static Thread startJoin(List<String> managers) throws NoSuchAlgorithmException {
        ControlPlaneClient client = new ControlPlaneClient(SSLContext.getDefault(), managers, null);
        Thread node = new Thread(
                () -> assertThrows(
                        ControlPlaneException.class,
                        () -> client.callWithLongRetry("POST", "/v1/join", "request", String.class, "join")),
                "node");
        node.start();
        return node;
    }

    private static boolean isBackingOff(Thread node) {
        return Arrays.stream(node.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("sleep"));
    }

    private static String address(ServerSocket manager) {
        return "127.0.0.1:" + manager.getLocalPort();
    }

    /** Returns whether a client connects within the timeout. The connection is left open without a response. */
    private boolean acceptsConnection(ServerSocket manager, Duration timeout) throws IOException {
        manager.setSoTimeout(Math.toIntExact(timeout.toMillis()));
        try {
            return connections.add(manager.accept());
        } catch (SocketTimeoutException e) {
            return false;
        }
    }

    /**
     * Tests that the client falls back to a manager's overlay address. A node can thus still receive netmaps through
     * the tunnel after the manager's address has changed.
     */
    @Test
    void fallsBackToOverlayAddressesWhenUnderlayIsUnreachable() throws Exception {
        try (ServerSocket overlay = listen()) {
            ServerSocket closed = listen();
            closed.close();
            List<String> managers = List.of(address(closed));
            ControlPlaneClient client = new ControlPlaneClient(SSLContext.getDefault(), managers, null);
            client.setOverlayAddresses(List.of(address(overlay)));
            Thread clientThread = new Thread(
                    () -> assertThrows(
                            ControlPlaneException.class, () -> client.call("GET", "/v1/status", null, String.class)),
                    "client");
            clientThread.start();
            assertTrue(acceptsConnection(overlay, Duration.ofSeconds(5)));
            assertEquals(managers, client.managers(), "managers() must not include overlay addresses");
            clientThread.interrupt();
            clientThread.join();
            connections.remove(0).close();
        }
    }

    @Test
    void nodesSpreadEvenlyOverAllFailoverOrders() {
        List<String> all = List.of("m1:7443", "m2:7443", "m3:7443");
        Map<List<String>, Long> counts = IntStream.range(0, 6_000)
                .mapToObj(index -> ControlPlaneClient.orderFor(new NodeName("web-" + index), all))
                .collect(Collectors.groupingBy(order -> order, Collectors.counting()));
        counts.values().forEach(count -> assertEquals(1_000, count.doubleValue(), 150));
    }
}
