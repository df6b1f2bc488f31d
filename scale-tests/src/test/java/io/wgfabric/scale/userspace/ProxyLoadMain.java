package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Holds many connections through a proxy or a forward at once, and checks that each echoes its data. */
final class ProxyLoadMain {
    private static final int ECHO_PORT = 7001;
    private static final int PAYLOAD_BYTES = 40_000;

    private static final String BODY_HEADER = "\r\nContent-Length: " + (PAYLOAD_BYTES + 1) + "\r\n\r\n";
    private static final byte[] REQUEST =
            ("POST http://m1:" + ECHO_PORT + "/ HTTP/1.1" + BODY_HEADER).getBytes(StandardCharsets.US_ASCII);
    private static final byte[] RESPONSE = ("HTTP/1.1 200 OK" + BODY_HEADER).getBytes(StandardCharsets.US_ASCII);

    /** Each connection carries an HTTP request whose body is echoed. Only with {@code POST} does the proxy parse it. */
    enum Mode {
        SOCKS(Proxy.Type.SOCKS),
        CONNECT(Proxy.Type.HTTP),
        FORWARD(Proxy.Type.DIRECT),
        POST(Proxy.Type.DIRECT);

        private final Proxy.Type handshake;

        Mode(Proxy.Type handshake) {
            this.handshake = handshake;
        }
    }

    private ProxyLoadMain() {}

    /** @param args none to run the echo server, or the number of connections, a {@link Mode} and the local port */
    public static void main(String[] args) throws IOException {
        if (args.length == 0) {
            serve();
        } else {
            load(
                    Integer.parseInt(args[0]),
                    Mode.valueOf(args[1]).handshake,
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(args[2])));
        }
    }

    private static void serve() throws IOException {
        try (var server = new ServerSocket(ECHO_PORT, 4096)) {
            while (true) {
                Socket socket = server.accept();
                new Thread(() -> echo(socket)).start();
            }
        }
    }

    private static void echo(Socket socket) {
        try (socket) {
            var input = new BufferedInputStream(socket.getInputStream());
            for (int lastBytes = 0; lastBytes != 0x0d0a0d0a && lastBytes != -1; ) {
                lastBytes = (lastBytes << 8) | input.read();
            }
            socket.getOutputStream().write(RESPONSE);
            input.transferTo(socket.getOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void load(int count, Proxy.Type type, InetSocketAddress local) throws IOException {
        boolean isDirect = type == Proxy.Type.DIRECT;
        List<Socket> sockets = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            var socket = new Socket(isDirect ? Proxy.NO_PROXY : new Proxy(type, local));
            socket.connect(isDirect ? local : InetSocketAddress.createUnresolved("m1", ECHO_PORT));
            socket.getOutputStream().write(REQUEST);
            socket.getOutputStream().write(payload(i));
            sockets.add(socket);
        }
        for (int i = 0; i < count; i++) {
            assertArrayEquals(RESPONSE, sockets.get(i).getInputStream().readNBytes(RESPONSE.length));
            assertArrayEquals(payload(i), sockets.get(i).getInputStream().readNBytes(PAYLOAD_BYTES));
        }
        for (Socket socket : sockets) {
            socket.getOutputStream().write(0);
            socket.shutdownOutput();
        }
        for (Socket socket : sockets) {
            assertArrayEquals(new byte[1], socket.getInputStream().readAllBytes());
        }
    }

    private static byte[] payload(int seed) {
        byte[] bytes = new byte[PAYLOAD_BYTES];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }
}
