package io.wgfabric.agent.names;

import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.manager.RateLimiter;
import io.wgfabric.core.netmap.Netmap;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves DNS at a node's address in the fabric: over UDP and TCP to its own host, on a hub over UDP to the spokes, and
 * at the shared address of gateways to devices. Anybody else gets no answer at all. The DNS library is loaded by the
 * first question. Thread-safe.
 */
public final class NameServer implements AutoCloseable {
    /** The port of every agent's server. Port 53 is left to the host's own programs wherever that is possible. */
    public static final int PORT = 51_818;

    /** The size of the largest question and datagram, which fits into the smallest MTU of IPv6. */
    static final int MAX_BYTES = 1_232;

    private static final Logger LOGGER = System.getLogger(NameServer.class.getName());
    private static final int MAX_CONNECTIONS = 16;
    private static final int IDLE_MILLIS = 2_000;
    private static final int CLOSE_TIMEOUT_MILLIS = 1_000;
    private static final int BURST_OF_A_NODE = 2_000;
    private static final int PER_SECOND_OF_A_NODE = 200;

    /**
     * The facts that a server answers by.
     *
     * @param others the servers for all other names, where the host sends every question here
     */
    public record Scope(Netmap netmap, List<Endpoint> others) {}

    private final Address own;
    private final Supplier<Scope> scope;
    private final DatagramSocket datagrams = new DatagramSocket(null);
    private final ServerSocket streams = new ServerSocket();
    private final Semaphore connections = new Semaphore(MAX_CONNECTIONS);
    private final RateLimiter limit = new RateLimiter(System::nanoTime, BURST_OF_A_NODE, PER_SECOND_OF_A_NODE);
    private final List<Thread> listeners;
    private @Nullable Resolver resolver;

    /** @throws IOException if the port is taken, or this host has no such address */
    public NameServer(Endpoint at, Supplier<Scope> scope) throws IOException {
        own = at.address();
        this.scope = scope;
        try {
            streams.bind(new InetSocketAddress(own.toInetAddress(), at.port()));
            datagrams.bind(streams.getLocalSocketAddress());
        } catch (IOException e) {
            closeSockets();
            throw e;
        }
        listeners = List.of(daemon(() -> repeat(this::receive)), daemon(() -> repeat(this::accept)));
    }

    /**
     * Returns the fabric's domain, and the reverse domain of each pool (RFC 1035 section 3.5, RFC 3596 section 2.5). A
     * pool that does not end at a label has none, since that would take in addresses of others.
     */
    public static List<String> ownDomains(Netmap netmap) {
        List<String> domains = new ArrayList<>(List.of(netmap.dnsOrDefault().domain()));
        for (Prefix pool : netmap.pools()) {
            int bits = pool.isV4() ? 8 : 4;
            String hex = HexFormat.of().formatHex(pool.address().bytes());
            String domain = pool.isV4() ? "in-addr.arpa" : "ip6.arpa";
            for (int label = 0; label < pool.length() / bits; label++) {
                domain = (pool.isV4() ? "" + (pool.address().bytes()[label] & 0xff) : hex.substring(label, label + 1))
                        + "." + domain;
            }
            if (pool.length() % bits == 0) {
                domains.add(domain);
            }
        }
        return domains;
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "fabric-names");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private interface Step {
        void take() throws IOException;
    }

    private void repeat(Step step) {
        while (!datagrams.isClosed()) {
            try {
                step.take();
            } catch (IOException | RuntimeException e) {
                LOGGER.log(Level.DEBUG, "a question for a name is not answered: {0}", e.toString());
                // A lasting fault, such as a lack of file descriptors, shall not take a processor.
                LockSupport.parkNanos(1_000_000);
            }
        }
    }

    private synchronized Resolver resolver() {
        if (resolver == null) {
            resolver = new Resolver();
        }
        return resolver;
    }

    private void receive() throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[MAX_BYTES], MAX_BYTES);
        datagrams.receive(packet);
        Address from = Address.of(packet.getAddress());
        Scope now = scope.get();
        if (from.equals(own) || isGuest(now.netmap(), from)) {
            byte[] question = Arrays.copyOf(packet.getData(), packet.getLength());
            var unused = resolver()
                    .answer(question, now, from.equals(own) ? null : from, false)
                    .thenAccept(answer -> send(answer, packet));
        }
    }

    private boolean isShared(Netmap netmap) {
        GatewaySettings shared = netmap.gateways();
        return shared != null && shared.addresses().contains(own);
    }

    /** Whether this serves spokes or devices, and the address may be that of one which has not asked too much. */
    private boolean isGuest(Netmap netmap, Address from) {
        // The limit takes all addresses of an IPv6 /64 for one source, so it gets the last bytes, as one of IPv4.
        byte[] bytes = from.bytes();
        return (isShared(netmap) || (netmap.isHubAndSpoke() && netmap.spoke() == null))
                && netmap.pools().stream().anyMatch(pool -> pool.contains(from))
                && limit.tryAcquire(Address.of(Arrays.copyOfRange(bytes, bytes.length - 4, bytes.length))
                        .toString());
    }

    private void send(byte[] answer, DatagramPacket question) {
        try {
            if (answer.length > 0) {
                datagrams.send(new DatagramPacket(answer, answer.length, question.getSocketAddress()));
            }
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "an answer for a name is not sent: {0}", e.getMessage());
        }
    }

    private void accept() throws IOException {
        Socket socket = streams.accept();
        Address from = Address.of(socket.getInetAddress());
        Netmap netmap = scope.get().netmap();
        if ((from.equals(own) || (isShared(netmap) && isGuest(netmap, from))) && connections.tryAcquire()) {
            daemon(() -> converse(socket, from.equals(own) ? null : from));
        } else {
            socket.close();
        }
    }

    /** Answers the questions of a connection, each of which follows its length (RFC 7766 section 8). */
    private void converse(Socket socket, @Nullable Address from) {
        try (socket) {
            socket.setSoTimeout(IDLE_MILLIS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int length = in.readUnsignedShort(); length <= MAX_BYTES; length = in.readUnsignedShort()) {
                byte[] answer = resolver()
                        .answer(in.readNBytes(length), scope.get(), from, true)
                        .join();
                if (answer.length == 0) {
                    return;
                }
                socket.getOutputStream()
                        .write(ByteBuffer.allocate(2 + answer.length)
                                .putShort((short) answer.length)
                                .put(answer)
                                .array());
            }
        } catch (IOException | CompletionException e) {
            LOGGER.log(Level.TRACE, "a connection for names has ended: {0}", e.getMessage());
        } finally {
            connections.release();
        }
    }

    /** Stops the server and frees its port, so that another server can bind it at once. */
    @Override
    public void close() {
        closeSockets();
        try {
            // The kernel keeps a closed socket bound until the thread that is blocked on it has returned.
            for (Thread listener : listeners) {
                listener.join(CLOSE_TIMEOUT_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void closeSockets() {
        datagrams.close();
        try {
            streams.close();
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "a socket: {0}", e.getMessage());
        }
    }
}
