package io.wgfabric.agent.internal.nat;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.relay.StunCodec;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Queries a STUN server for a socket's public endpoint. Each socket supports one query at a time. */
public final class StunClient {
    /** The initial retransmission timeout, which doubles after each attempt (RFC 8489 section 6.2.1). */
    private static final Duration INITIAL_RTO = Duration.ofMillis(500);

    private static final SecureRandom RANDOM = new SecureRandom();

    private StunClient() {}

    /**
     * Sends a STUN Binding request and waits for the response, or returns empty on timeout. Other datagrams received on
     * the socket are discarded.
     */
    public static Optional<Endpoint> query(DatagramSocket socket, InetSocketAddress server, Duration timeout)
            throws IOException {
        byte[] id = new byte[StunMessage.TRANSACTION_BYTES];
        RANDOM.nextBytes(id);
        Bytes transaction = Bytes.of(id);
        byte[] request = StunCodec.request(transaction);
        long deadline = System.nanoTime() + timeout.toNanos();
        long rtoNanos = INITIAL_RTO.toNanos();
        while (System.nanoTime() < deadline) {
            socket.send(new DatagramPacket(request, request.length, server));
            Optional<Endpoint> response =
                    await(socket, server, transaction, Math.min(deadline, System.nanoTime() + rtoNanos));
            if (response.isPresent()) {
                return response;
            }
            rtoNanos *= 2;
        }
        return Optional.empty();
    }

    private static Optional<Endpoint> await(
            DatagramSocket socket, InetSocketAddress server, Bytes transaction, long deadline) throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[StunMessage.MAX_BYTES + 1], StunMessage.MAX_BYTES + 1);
        while (true) {
            long remainingNanos = deadline - System.nanoTime();
            if (remainingNanos <= 0) {
                return Optional.empty();
            }
            // Round up: returning before the deadline would make the caller retransmit in a tight loop.
            long millis = TimeUnit.NANOSECONDS.toMillis(remainingNanos) + 1;
            socket.setSoTimeout((int) Math.min(Integer.MAX_VALUE, millis));
            packet.setLength(packet.getData().length);
            try {
                socket.receive(packet);
            } catch (SocketTimeoutException e) {
                continue;
            }
            if (packet.getSocketAddress().equals(server)) {
                byte[] datagram = Arrays.copyOf(packet.getData(), packet.getLength());
                Optional<Endpoint> mapped = StunCodec.mappedAddress(datagram, transaction);
                if (mapped.isPresent()) {
                    return mapped;
                }
            }
        }
    }
}
