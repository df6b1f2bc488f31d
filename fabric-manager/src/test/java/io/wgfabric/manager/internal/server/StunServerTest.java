package io.wgfabric.manager.internal.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.nat.StunClient;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.relay.StunCodec;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StunServerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static DatagramSocket socket(String address) throws IOException {
        return new DatagramSocket(socketAddress(address, 0));
    }

    private static InetSocketAddress socketAddress(String address, int port) throws IOException {
        return new InetSocketAddress(
                InetAddress.getByAddress(Address.parse(address).bytes()), port);
    }

    @Test
    void clientDiscoversReflexiveAddress() throws Exception {
        try (StunServer server = StunServer.start("127.0.0.1", 0);
                DatagramSocket socket = socket("127.0.0.1")) {
            Optional<Endpoint> reflexive = StunClient.query(socket, socketAddress("127.0.0.1", server.port()), TIMEOUT);

            assertEquals(Optional.of(new Endpoint(Address.parse("127.0.0.1"), socket.getLocalPort())), reflexive);
        }
    }

    @Test
    void portIsFreeWhenCloseReturns() throws Exception {
        try (DatagramSocket client = socket("127.0.0.1")) {
            for (int i = 0; i < 200; i++) {
                int port;
                try (StunServer server = StunServer.start("127.0.0.2", 0)) {
                    port = server.port();
                    assertTrue(StunClient.query(client, socketAddress("127.0.0.2", port), TIMEOUT)
                            .isPresent());
                }
                new DatagramSocket(socketAddress("127.0.0.2", port)).close();
            }
        }
    }

    @Test
    void clientIgnoresUnrelatedDatagrams() throws Exception {
        try (StunServer server = StunServer.start("127.0.0.1", 0);
                DatagramSocket otherSender = socket("127.0.0.1");
                DatagramSocket socket = socket("127.0.0.1")) {
            InetSocketAddress client = socketAddress("127.0.0.1", socket.getLocalPort());
            byte[] noise = new byte[600];
            for (int i = 0; i < 20; i++) {
                otherSender.send(new DatagramPacket(noise, noise.length - i, client));
            }

            assertTrue(StunClient.query(socket, socketAddress("127.0.0.1", server.port()), TIMEOUT)
                    .isPresent());
        }
    }

    @Test
    void clientTimesOutWithoutServer() throws Exception {
        try (DatagramSocket silent = socket("127.0.0.1");
                DatagramSocket socket = socket("127.0.0.1")) {
            assertEquals(
                    Optional.empty(),
                    StunClient.query(
                            socket, socketAddress("127.0.0.1", silent.getLocalPort()), Duration.ofMillis(700)));

            // The client sends the request and at most one retransmission in that time.
            silent.setSoTimeout(100);
            DatagramPacket request = new DatagramPacket(new byte[StunMessage.MAX_BYTES], StunMessage.MAX_BYTES);
            silent.receive(request);
            assertThrows(SocketTimeoutException.class, () -> {
                silent.receive(request);
                silent.receive(request);
            });
        }
    }

    /** STUN requests with a spoofed source address must not cause a flood of responses. */
    @Test
    void rateLimitsResponsesPerSource() throws Exception {
        try (StunServer server = StunServer.start("127.0.0.1", 0);
                DatagramSocket socket = socket("127.0.0.1")) {
            byte[] request = StunCodec.request(Bytes.of(new byte[StunMessage.TRANSACTION_BYTES]));
            InetSocketAddress serverAddress = socketAddress("127.0.0.1", server.port());
            DatagramPacket response = new DatagramPacket(new byte[StunMessage.MAX_BYTES], StunMessage.MAX_BYTES);
            socket.setSoTimeout(300);
            long startNanos = System.nanoTime();
            int responses = 0;
            try {
                // One request at a time, so that a timeout means the rate limit, not a buffer overflow.
                while (responses < 100 * StunServer.BURST) {
                    socket.send(new DatagramPacket(request, request.length, serverAddress));
                    socket.receive(response);
                    responses++;
                }
            } catch (SocketTimeoutException e) {
                double seconds = (System.nanoTime() - startNanos) * 1e-9;
                assertTrue(responses >= StunServer.BURST, "expected a full burst, but got " + responses + " responses");
                assertTrue(
                        responses <= StunServer.BURST + StunServer.PER_SECOND * seconds + 1,
                        "rate limit exceeded: " + responses + " responses in " + seconds + " s");
                return;
            }
            throw new AssertionError("rate limit not applied: all " + responses + " requests received a response");
        }
    }
}
