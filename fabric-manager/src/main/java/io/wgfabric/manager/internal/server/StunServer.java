package io.wgfabric.manager.internal.server;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.ratelimit.RateLimiter;
import io.wgfabric.protocol.internal.relay.StunCodec;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.util.Optional;

/**
 * A STUN server (RFC 8489) that reports each client's reflexive UDP address. It keeps no per-client state except rate
 * limits, and responses are at most 52 bytes. It is single-threaded: the kernel drops datagrams that overflow the
 * socket buffer, and clients retry.
 */
final class StunServer implements AutoCloseable {
    /** The maximum burst of STUN responses to one address. The limit mitigates reflection attacks. */
    static final int BURST = 200;

    static final int PER_SECOND = 20;

    /** The maximum burst of STUN responses to all source addresses combined. */
    private static final int GLOBAL_BURST = 10_000;

    private static final int GLOBAL_PER_SECOND = 5_000;

    private static final int CLOSE_TIMEOUT_MILLIS = 1_000;
    private static final Logger LOGGER = System.getLogger(StunServer.class.getName());

    private final DatagramChannel channel;
    private final Thread thread = new Thread(this::serve, "fabric-stun");
    private final RateLimiter sourceLimiter = new RateLimiter(System::nanoTime, BURST, PER_SECOND);
    private final RateLimiter globalLimiter = new RateLimiter(System::nanoTime, GLOBAL_BURST, GLOBAL_PER_SECOND);

    private StunServer(DatagramChannel channel) {
        this.channel = channel;
    }

    static StunServer start(String bind, int port) throws IOException {
        DatagramChannel channel = DatagramChannel.open();
        try {
            channel.bind(new InetSocketAddress(bind, port));
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
        StunServer server = new StunServer(channel);
        server.thread.setDaemon(true);
        server.thread.start();
        return server;
    }

    int port() throws IOException {
        return ((InetSocketAddress) channel.getLocalAddress()).getPort();
    }

    private void serve() {
        ByteBuffer buffer = ByteBuffer.allocate(StunMessage.MAX_BYTES + 1);
        while (channel.isOpen()) {
            try {
                buffer.clear();
                if (channel.receive(buffer) instanceof InetSocketAddress from) {
                    buffer.flip();
                    byte[] datagram = new byte[buffer.remaining()];
                    buffer.get(datagram);
                    respond(datagram, from);
                }
            } catch (ClosedChannelException e) {
                return;
            } catch (IOException e) {
                LOGGER.log(Level.ERROR, "STUN server stopped: {0}", e.getMessage());
                return;
            }
        }
    }

    private void respond(byte[] datagram, InetSocketAddress from) throws ClosedChannelException {
        if (from.getPort() == 0) {
            return;
        }
        Endpoint source = new Endpoint(Address.of(from.getAddress()), from.getPort());
        Optional<byte[]> response = StunCodec.respond(datagram, source);
        if (response.isPresent()
                && sourceLimiter.tryAcquire(source.address().toString())
                && globalLimiter.tryAcquire("all")) {
            send(response.get(), from);
        }
    }

    private void send(byte[] response, InetSocketAddress to) throws ClosedChannelException {
        try {
            var unused = channel.send(ByteBuffer.wrap(response), to);
        } catch (ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            // A send failure, such as an unreachable network, affects only this client.
            LOGGER.log(Level.DEBUG, "Failed to send STUN response: {0}", e.getMessage());
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
        try {
            // The kernel keeps a closed socket bound until the thread blocked on it returns.
            thread.join(CLOSE_TIMEOUT_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
