package io.wgfabric.peer.internal.proxy;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.Unpooled;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class PortForwardTest extends ProxyTestBase {
    private InetSocketAddress forward() throws IOException {
        return server.bindTcpForward(
                SocketProvider.HOST, ANY_PORT, OVERLAY, InetSocketAddress.createUnresolved("a", port));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void deliversAllDataAfterHalfClose(int first) throws IOException {
        Socket[] ends = {connect(forward()), accept()};
        ends[first].shutdownOutput();
        assertEquals("", readAll(ends[1 - first]));
        byte[] data = new byte[8 << 20];
        new Random(1).nextBytes(data);
        SocketTask.start(() -> {
            ends[1 - first].getOutputStream().write(data);
            ends[1 - first].close();
        });
        assertArrayEquals(data, ends[first].getInputStream().readAllBytes());
        awaitSessions(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void propagatesReset(int first) throws IOException {
        Socket[] ends = {connect(forward()), accept()};
        pass(ends[first], ends[1 - first], "partial");
        ProxyServer.reset(ends[first]);
        expectReset(ends[1 - first]);
        awaitSessions(0);
    }

    @Test
    void resetThatWriterSawIsNotEndOfStream() throws IOException {
        var connection = register(new Connection(new Socket(LOOPBACK, port), () -> {}));
        ProxyServer.reset(accept());
        assertThrows(SocketException.class, () -> connection.write(Unpooled.wrappedBuffer(new byte[16 << 20])));
        assertThrows(SocketException.class, connection::input);
    }

    @Test
    void resetsClientIfTargetRefuses() throws IOException {
        InetSocketAddress forward = forward();
        target.close();
        assertThrows(SocketException.class, () -> readAll(connect(forward)));
    }

    @Test
    void refusesClientsAboveLimitUntilOneEnds() throws IOException {
        InetSocketAddress forward = forward();
        List<Socket> clients = new ArrayList<>();
        for (int i = 0; i < MAX_SESSIONS; i++) {
            clients.add(connect(forward));
            pass(clients.get(i), accept(), "x");
        }
        assertThrows(SocketException.class, () -> readAll(connect(forward)));
        ProxyServer.reset(clients.get(0));
        awaitSessions(MAX_SESSIONS - 1);
        pass(connect(forward), accept(), "x");
    }

    @Test
    void closeResetsBothSides() throws IOException {
        Socket client = connect(forward());
        Socket origin = accept();
        pass(client, origin, "x");
        server.close();
        expectReset(client);
        expectReset(origin);
        awaitSessions(0);
    }

    @Test
    void repliesReachEachUdpSenderBeyondFlowLimit() throws IOException {
        var echo = register(new DatagramSocket(ANY_PORT));
        var forward = server.bindUdpForward(
                SocketProvider.HOST, ANY_PORT, OVERLAY, InetSocketAddress.createUnresolved("a", echo.getLocalPort()));
        server.start();
        for (int size = 0; size <= ProxyLimits.MAX_UDP_FLOWS; size++) {
            var client = register(new DatagramSocket(ANY_PORT));
            client.send(new DatagramPacket(new byte[size], size, forward));
            echo.send(receive(echo));
            assertEquals(size, receive(client).getLength());
        }
    }

    @Test
    void udpFloodDisplacesOnlyItsOwnFlows() throws IOException {
        var origin = register(new DatagramSocket(ANY_PORT));
        var admin = register(new DatagramSocket(ANY_PORT));
        var hosts = new HostSocketProvider() {
            private final AtomicBoolean isFirst = new AtomicBoolean(true);

            @Override
            public Prefix ownerOf(InetAddress client) {
                return Prefix.parse(isFirst.getAndSet(false) ? "10.0.0.1/32" : "10.0.0.2/32");
            }
        };
        var forward = server.bindUdpForward(
                hosts, ANY_PORT, OVERLAY, InetSocketAddress.createUnresolved("a", origin.getLocalPort()));
        server.start();
        admin.send(new DatagramPacket(new byte[1], 1, forward));
        DatagramPacket request = receive(origin);

        for (int i = 0; i < ProxyLimits.MAX_UDP_FLOWS; i++) {
            register(new DatagramSocket(ANY_PORT)).send(new DatagramPacket(new byte[0], 0, forward));
            assertEquals(0, receive(origin).getLength());
        }

        origin.send(request);
        assertEquals(1, receive(admin).getLength());
    }
}
