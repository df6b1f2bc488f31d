package io.wgfabric.manager.server;

import io.wgfabric.agent.nat.StunCodec;
import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.core.manager.RateLimiter;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.util.Optional;

/**
 * Tells clients from which address their datagrams come (STUN, RFC 8489), over UDP. It keeps no state of a client
 * except the limits, and answers with at most 52 bytes. One thread does it all: the system drops what does not fit into
 * the socket's buffer meanwhile, and the client asks again.
 */
final class StunServer implements AutoCloseable {
    /**
     * The most answers to one source: at once, and then in each second. Somebody may forge a source's address to have
     * it flooded.
     */
    static final int BURST = 200;

    static final int PER_SECOND = 20;

    /** The most answers in total, whatever their sources are. */
    private static final int BURST_IN_ALL = 10_000;

    private static final int PER_SECOND_IN_ALL = 5_000;

    private static final int CLOSE_TIMEOUT_MILLIS = 1_000;
    private static final Logger LOGGER = System.getLogger(StunServer.class.getName());

    private final DatagramChannel channel;
    private final Thread thread = new Thread(this::serve, "fabric-stun");
    private final RateLimiter limit = new RateLimiter(System::nanoTime, BURST, PER_SECOND);
    private final RateLimiter inAll = new RateLimiter(System::nanoTime, BURST_IN_ALL, PER_SECOND_IN_ALL);

    private StunServer(DatagramChannel channel) {
        this.channel = channel;
    }

    /** @throws IOException if the port cannot be had */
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
        ByteBuffer buffer = ByteBuffer.allocate(StunCodec.MAX_BYTES + 1);
        while (channel.isOpen()) {
            try {
                buffer.clear();
                if (channel.receive(buffer) instanceof InetSocketAddress from) {
                    buffer.flip();
                    byte[] datagram = new byte[buffer.remaining()];
                    buffer.get(datagram);
                    answer(datagram, from);
                }
            } catch (ClosedChannelException e) {
                return;
            } catch (IOException e) {
                LOGGER.log(Level.ERROR, "STUN is not answered any more: {0}", e.getMessage());
                return;
            }
        }
    }

    private void answer(byte[] datagram, InetSocketAddress from) throws ClosedChannelException {
        if (from.getPort() == 0) {
            return;
        }
        Endpoint source = new Endpoint(Address.of(from.getAddress()), from.getPort());
        Optional<byte[]> answer = StunCodec.respond(datagram, source);
        if (answer.isPresent() && limit.tryAcquire(source.address().toString()) && inAll.tryAcquire("all")) {
            send(answer.get(), from);
        }
    }

    private void send(byte[] answer, InetSocketAddress to) throws ClosedChannelException {
        try {
            var unused = channel.send(ByteBuffer.wrap(answer), to);
        } catch (ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            // A failure, such as a network that is not reachable, concerns only one client.
            LOGGER.log(Level.DEBUG, "a STUN answer was not sent: {0}", e.getMessage());
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
        try {
            // The kernel keeps a closed socket bound until the thread that is blocked on it has returned.
            thread.join(CLOSE_TIMEOUT_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
