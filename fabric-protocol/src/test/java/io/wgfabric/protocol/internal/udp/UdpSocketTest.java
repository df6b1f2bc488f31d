package io.wgfabric.protocol.internal.udp;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufUtil;
import io.netty.channel.epoll.Epoll;
import io.wgfabric.api.common.Bytes;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

@ParameterizedClass
@ValueSource(booleans = {true, false})
class UdpSocketTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final UdpEventLoop loop;

    UdpSocketTest(boolean prefersNative) {
        loop = new UdpEventLoop("test", prefersNative && Epoll.isAvailable());
    }

    @AfterEach
    void close() {
        loop.close();
    }

    /** Runs of equal sizes become batches, which the receiver must split at the same places. */
    @Test
    void batchesKeepDatagramBoundariesAndOrder() {
        Random random = new Random(1);
        List<Bytes> sent = new ArrayList<>();
        for (int run = 0; run < 12; run++) {
            byte[] datagram = new byte[1 + random.nextInt(1_452)];
            for (int i = random.nextInt(12); i >= 0; i--) {
                random.nextBytes(datagram);
                sent.add(Bytes.of(datagram));
            }
        }
        IntStream.range(0, 100).forEach(i -> sent.add(Bytes.of(new byte[] {(byte) i})));
        List<Bytes> received = new CopyOnWriteArrayList<>();

        var unused = loop.call(() -> {
            InetSocketAddress anyPort = new InetSocketAddress(LOOPBACK, 0);
            UdpSocket receiver = UdpSocket.bind(
                    loop, anyPort, (socket, datagram, from) -> received.add(Bytes.of(ByteBufUtil.getBytes(datagram))));
            UdpSocket sender = UdpSocket.bind(loop, anyPort, (socket, datagram, from) -> {});
            sent.forEach(datagram -> sender.send(new InetSocketAddress(LOOPBACK, receiver.port()), datagram.toArray()));
            return sender;
        });

        await().until(() -> received.size() >= sent.size());
        assertEquals(sent, received);
    }

    @Test
    void reportsBusyPort() throws IOException {
        try (DatagramSocket other = new DatagramSocket(0, LOOPBACK)) {
            InetSocketAddress busy = new InetSocketAddress(LOOPBACK, other.getLocalPort());
            IOException failure = assertThrows(
                    IOException.class,
                    () -> loop.call(() -> UdpSocket.bind(loop, busy, (socket, datagram, from) -> {})));
            assertTrue(String.valueOf(failure.getMessage()).contains("UDP port " + busy.getPort()));
        }
    }
}
