package io.wgfabric.test.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.BindException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import javax.net.ServerSocketFactory;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The behavior that libraries expect from the sockets of {@code java.net}. */
abstract class SocketContractTest {
    interface UdpFactory {
        DatagramSocket bind(int port) throws IOException;
    }

    record Host(InetAddress address, SocketFactory clients, ServerSocketFactory servers, UdpFactory udp) {
        static final Host JDK = new Host(
                InetAddress.getLoopbackAddress(),
                SocketFactory.getDefault(),
                ServerSocketFactory.getDefault(),
                port -> new DatagramSocket(port, InetAddress.getLoopbackAddress()));

        static Host of(FabricPeer peer, Class<? extends InetAddress> family) {
            return new Host(
                    peer.addresses().stream()
                            .filter(family::isInstance)
                            .findFirst()
                            .orElseThrow(),
                    peer.socketFactory(),
                    peer.serverSocketFactory(),
                    peer::datagramSocket);
        }
    }

    private final Host from;
    private final Host to;

    @AutoClose
    private ServerSocket listener;

    @AutoClose
    private Socket client;

    @AutoClose
    private Socket server;

    @AutoClose
    private DatagramSocket sender;

    @AutoClose
    private DatagramSocket receiver;

    SocketContractTest(Host from, Host to) {
        this.from = from;
        this.to = to;
    }

    @BeforeEach
    void open() throws IOException {
        listener = listen(0);
        client = connect();
        server = listener.accept();
        sender = from.udp().bind(0);
        receiver = to.udp().bind(0);
    }

    private ServerSocket listen(int port) throws IOException {
        return to.servers().createServerSocket(port, 0, to.address());
    }

    private Socket connect() throws IOException {
        return from.clients().createSocket(to.address(), listener.getLocalPort());
    }

    private void assertAccepts() throws IOException {
        try (var connection = new Connection(connect(), listener.accept())) {
            connection.assertWorks();
        }
    }

    private static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        new Random(count).nextBytes(bytes);
        return bytes;
    }

    private void writeUntilFailure() throws IOException {
        byte[] bytes = new byte[1 << 20];
        while (true) {
            client.getOutputStream().write(bytes);
        }
    }

    @Test
    void bothEndsAgreeOnTheEndpoints() {
        assertEquals(from.address(), client.getLocalAddress());
        assertEquals(client.getLocalSocketAddress(), server.getRemoteSocketAddress());
        assertEquals(listener.getLocalSocketAddress(), client.getRemoteSocketAddress());
        assertEquals(listener.getLocalSocketAddress(), server.getLocalSocketAddress());
    }

    @Test
    void socketsRemainUsableAfterATimeout() throws IOException {
        server.setSoTimeout(20);
        listener.setSoTimeout(20);
        receiver.setSoTimeout(20);
        assertThrows(SocketTimeoutException.class, server.getInputStream()::read);
        assertThrows(SocketTimeoutException.class, listener::accept);
        assertThrows(SocketTimeoutException.class, () -> receive(receiver, 1));

        server.setSoTimeout(0);
        listener.setSoTimeout(0);
        receiver.setSoTimeout(0);
        new Connection(client, server).assertWorks();
        assertAccepts();
        datagramArrivesWholeAndCanBeAnswered(1);
    }

    @Test
    void halfCloseEndsOnlyOneDirection() throws IOException {
        OutputStream output = client.getOutputStream();
        output.write(1);
        client.shutdownOutput();
        assertThrows(SocketException.class, () -> output.write(2));
        assertArrayEquals(new byte[] {1}, server.getInputStream().readAllBytes());
        assertEquals(-1, server.getInputStream().read());

        server.getOutputStream().write(3);
        server.close();
        assertArrayEquals(new byte[] {3}, client.getInputStream().readAllBytes());
    }

    @Test
    void shutdownInputEndsABlockedRead() throws Exception {
        InputStream input = client.getInputStream();
        Background read = Background.blockedIn(() -> assertEquals(-1, input.read()));
        client.shutdownInput();
        read.join();
        client.getOutputStream().write(1);
        assertEquals(1, server.getInputStream().read());
    }

    @Test
    void closeEndsBlockedCalls() throws IOException {
        List<Background> calls = List.of(
                Background.blockedIn(client.getInputStream()::read),
                Background.blockedIn(this::writeUntilFailure),
                Background.blockedIn(listener::accept),
                Background.blockedIn(() -> receive(receiver, 1)));
        client.close();
        listener.close();
        receiver.close();
        calls.forEach(call -> call.assertFails(SocketException.class));
    }

    @Test
    void zeroLingerResetsTheConnection() throws IOException {
        client.setSoLinger(true, 0);
        client.close();
        assertThrows(SocketException.class, server.getInputStream()::read);
        assertThrows(SocketException.class, server.getInputStream()::read);
    }

    @Test
    void writesFailAfterTheOtherEndHasClosed() throws IOException {
        server.close();
        assertThrows(SocketException.class, this::writeUntilFailure);
    }

    @Test
    void availableCountsUnreadBytes() throws IOException {
        InputStream input = server.getInputStream();
        assertEquals(0, input.available());
        client.getOutputStream().write(new byte[3]);
        await().until(() -> input.available() == 3);
        assertEquals(0, input.read());
        client.getOutputStream().write(new byte[4]);
        client.close();
        await().until(() -> input.available() == 6);
        assertEquals(6, input.readAllBytes().length);
        assertEquals(0, input.available());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2_000_000})
    void dataWrittenJustBeforeCloseArrives(int size) throws Exception {
        byte[] data = randomBytes(size);
        Background write = Background.run(() -> {
            client.getOutputStream().write(data);
            client.close();
        });
        assertArrayEquals(data, server.getInputStream().readAllBytes());
        write.join();
    }

    @Test
    void portIsExclusiveUntilItsListenerCloses() throws IOException {
        int port = listener.getLocalPort();
        assertThrows(BindException.class, () -> listen(port));
        listener.close();
        assertThrows(ConnectException.class, this::connect);
        new Connection(client, server).assertWorks();
        listener = listen(port);
        assertAccepts();
    }

    @Test
    void closingAListenerResetsItsBacklog() throws IOException {
        try (Socket waiting = connect()) {
            waiting.getOutputStream().write(1);
            listener.close();
            assertThrows(SocketException.class, waiting.getInputStream()::read);
        }
    }

    @Test
    void carriesTls() throws Exception {
        try (Connection tls = new Connection(client, server).withTls()) {
            tls.assertWorks();
            tls.client().close();
            assertEquals(-1, tls.server().getInputStream().read());
        }
    }

    private void send(DatagramSocket socket, byte[] data) throws IOException {
        socket.send(new DatagramPacket(data, data.length, to.address(), receiver.getLocalPort()));
    }

    private static DatagramPacket receive(DatagramSocket socket, int capacity) throws IOException {
        var packet = new DatagramPacket(new byte[capacity], capacity);
        socket.receive(packet);
        return packet;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1_000, 9_000})
    void datagramArrivesWholeAndCanBeAnswered(int size) throws IOException {
        send(sender, randomBytes(size));
        DatagramPacket request = receive(receiver, 10_000);
        assertEquals(new InetSocketAddress(from.address(), sender.getLocalPort()), request.getSocketAddress());
        receiver.send(request);
        DatagramPacket reply = receive(sender, 10_000);
        assertArrayEquals(randomBytes(size), Arrays.copyOf(reply.getData(), reply.getLength()));
    }

    @Test
    void oversizedDatagramIsTruncatedOrRejected() throws IOException {
        send(sender, new byte[] {1, 2, 3});
        assertArrayEquals(new byte[] {1, 2}, receive(receiver, 2).getData());
        assertThrows(IOException.class, () -> send(sender, new byte[70_000]));
    }

    @Test
    void connectedUdpSocketIgnoresOtherSenders() throws IOException {
        receiver.connect(from.address(), sender.getLocalPort());
        try (DatagramSocket other = from.udp().bind(0)) {
            send(other, new byte[] {1});
            send(sender, new byte[] {2});
            assertArrayEquals(new byte[] {2}, receive(receiver, 1).getData());
        }
    }

    @Test
    void udpPortIsExclusiveUntilItsSocketCloses() throws IOException {
        int port = receiver.getLocalPort();
        assertThrows(BindException.class, () -> to.udp().bind(port));
        receiver.close();
        receiver = to.udp().bind(port);
        datagramArrivesWholeAndCanBeAnswered(1);
    }
}
