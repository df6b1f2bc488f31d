package io.wgfabric.peer.internal.proxy;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.fuzz.FuzzTestBase;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Runs the SOCKS and HTTP proxies on sockets in memory. The first byte of an input selects the protocol. The first part
 * comes from the client, and the last from every server. Only an {@link IOException} may end a session.
 */
final class ProxiesFuzzTest extends FuzzTestBase {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @Override
    protected List<String> seeds() {
        String chunked = "Transfer-Encoding: chunked||1;a=b|x|0|Trailer-Field: c||";
        String upgrade = "Connection: upgrade|Upgrade: websocket||data";
        return Stream.of(
                        "S\5\1\0\5\1\0\3\1a\0Pdata" + SEPARATOR + "reply",
                        "S\5\1\0\5\1\0\4" + "\1".repeat(16) + "\0Pdata",
                        "U\0\0\0\1\12\0\0\1\0Pdata",
                        "U\0\0\0\3\1a\0Pdata",
                        "A\5\1\2\1\4user\6secret\5\1\0\3\1a\0Pdata",
                        "HGET http://a/ HTTP/1.1|A: " + "b".repeat(ProxyLimits.SMALL_BUFFER_BYTES) + "||",
                        "HCONNECT [fd00::1]:443 HTTP/1.1||data",
                        "HGET http://a/?b HTTP/1.0|Proxy-Authorization: c||" + SEPARATOR + "HTTP/1.0 200 OK||body",
                        "HPOST http://a:81 HTTP/1.1|" + chunked + SEPARATOR + "HTTP/1.1 100 Go||HTTP/1.1 200 OK|"
                                + chunked,
                        "HPUT http://a/ HTTP/1.1|Content-Length: 1||xHEAD http://a/ HTTP/1.1||" + SEPARATOR
                                + "HTTP/1.1 200 OK|Content-Length: 1||x",
                        "PGET / HTTP/1.1|Host: a|" + upgrade + SEPARATOR + "HTTP/1.1 101 OK|" + upgrade)
                .map(seed -> seed.replace("|", "\r\n"))
                .toList();
    }

    @Override
    protected boolean run(String input) throws Exception {
        if (input.isEmpty()) {
            return false;
        }
        List<String> parts = parts(input.substring(1));
        var network = new FakeNetwork(parts.get(0), parts.get(parts.size() - 1));
        switch (input.charAt(0)) {
            case 'S' -> network.serve(new SocksHandler(network, null));
            case 'A' -> network.serve(new SocksHandler(network, new SocksCredential("user", "secret")));
            case 'U' -> network.forwardDatagram();
            case 'P' -> network.serve(HttpProxyHandler.forThisProcess(network));
            default -> network.serve(HttpProxyHandler.forAnyClient(network));
        }
        String forwarded = text(network.toServers.toByteArray());
        assertTrue(forwarded.length() <= 4 * input.length(), "amplified the request");
        if (input.startsWith("A")) {
            assertTrue(forwarded.isEmpty() || input.contains("\4user\6secret"), "served a client without the password");
        } else if (input.startsWith("S") || input.startsWith("U")) {
            assertTrue(parts.get(0).endsWith(forwarded), "changed the payload");
        } else if (!input.contains("CONNECT")) {
            String head = forwarded.split("\r\n\r\n", 2)[0].toLowerCase(Locale.ROOT);
            assertFalse(head.contains("\nproxy-authorization:"), "forwarded the proxy credential");
            assertTrue(head.isEmpty() || head.split("\nhost:", -1).length == 2, "not exactly one Host header");
        }
        return !forwarded.isEmpty();
    }

    private static final class FakeNetwork extends HostSocketProvider {
        final ByteArrayOutputStream toServers = new ByteArrayOutputStream();
        private final String request;
        private final String response;
        private final Thread testThread = Thread.currentThread();
        private final Set<Thread> proxyThreads = ConcurrentHashMap.newKeySet();
        private final AtomicReference<Throwable> uncaught = new AtomicReference<>();

        FakeNetwork(String request, String response) {
            this.request = request;
            this.response = response;
        }

        void serve(ProxySession.Handler handler) throws IOException, InterruptedException {
            try (var session = new ProxySession(new FakeSocket(request, OutputStream.nullOutputStream()))) {
                SocketTask.runQuietly(() -> handler.serve(session));
            }
            for (Thread thread : proxyThreads) {
                thread.join();
            }
            if (uncaught.get() != null) {
                throw new AssertionError("a proxy thread has failed", uncaught.get());
            }
        }

        void forwardDatagram() throws IOException {
            try (DatagramSocket socket = newDatagramSocket(ProxyTestBase.ANY_PORT)) {
                var association = new UdpAssociation(this, socket, socket, LOOPBACK, 0);
                SocketTask.runQuietly(() ->
                        association.forwardRequest(new DatagramPacket(bytes(request), request.length(), LOOPBACK, 1)));
            }
        }

        @Override
        public List<InetAddress> resolve(String host) throws UnknownHostException {
            if (host.startsWith("b")) {
                throw new UnknownHostException(host);
            }
            return List.of(LOOPBACK);
        }

        @Override
        public Socket newSocket() {
            return new FakeSocket(response, toServers);
        }

        @Override
        public DatagramSocket newDatagramSocket(InetSocketAddress local) throws IOException {
            return new DatagramSocket(ProxyTestBase.ANY_PORT) {
                @Override
                public void send(DatagramPacket packet) {
                    toServers.write(packet.getData(), packet.getOffset(), packet.getLength());
                }
            };
        }

        private final class FakeSocket extends Socket {
            private final InputStream in;
            private final OutputStream out;
            private volatile boolean outputShutdown;

            FakeSocket(String received, OutputStream out) {
                in = new ByteArrayInputStream(bytes(received));
                this.out = out;
            }

            /** Also starts to watch the calling thread, which the proxy does not expose. */
            @Override
            public InputStream getInputStream() {
                Thread reader = Thread.currentThread();
                if (!reader.equals(testThread) && proxyThreads.add(reader)) {
                    reader.setUncaughtExceptionHandler((thread, failure) -> uncaught.set(failure));
                }
                return in;
            }

            @Override
            public OutputStream getOutputStream() {
                return out;
            }

            @Override
            public void connect(SocketAddress endpoint, int timeout) {}

            @Override
            public InetAddress getLocalAddress() {
                return LOOPBACK;
            }

            @Override
            public int getLocalPort() {
                return 1;
            }

            @Override
            public void shutdownOutput() {
                outputShutdown = true;
            }

            @Override
            public boolean isOutputShutdown() {
                return outputShutdown;
            }
        }
    }
}
