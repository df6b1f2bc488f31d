package io.wgfabric.peer.internal.proxy;

import io.netty.buffer.Unpooled;
import io.netty.util.NetUtil;
import io.wgfabric.peer.internal.netstack.Deadline;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * A set of proxies and port forwards that share one connection limit. Each {@code bind} method returns the bound address.
 * Clients wait until {@link #start} is called. Thread-safe.
 */
public final class ProxyServer implements Closeable {
    private static final Logger LOGGER = System.getLogger(ProxyServer.class.getName());
    private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    /** Creates the bytes that a forward sends to its target before the client's data. */
    public interface HeaderEncoder {
        HeaderEncoder NONE = client -> new byte[0];

        byte[] encode(Socket client) throws IOException;
    }

    private record Port(SocketProvider network, int number) {}

    private final SessionQuota quota;
    private final List<Closeable> listeners = new ArrayList<>();
    private final List<SocketTask> loops = new ArrayList<>();
    private final Map<Port, ServerSocket> forwards = new HashMap<>();
    private final Map<ProxySession, Port> sessions = new ConcurrentHashMap<>();
    private final AtomicInteger udpForwards = new AtomicInteger();
    private Deadline nextWarning = Deadline.after(Duration.ZERO);
    private boolean closed;

    public ProxyServer() {
        this(ProxyLimits.MAX_SESSIONS);
    }

    ProxyServer(int maxSessions) {
        quota = new SessionQuota(maxSessions);
    }

    public InetSocketAddress bindSocks(InetSocketAddress local, SocketProvider overlay) throws IOException {
        return bind(SocketProvider.HOST, local, new SocksHandler(overlay, null));
    }

    public InetSocketAddress bindHttp(InetSocketAddress local, SocketProvider overlay) throws IOException {
        return bind(SocketProvider.HOST, local, HttpProxyHandler.forAnyClient(overlay));
    }

    /** Binds a port of the host that serves only this process. */
    synchronized InetSocketAddress bindPrivate(
            InetSocketAddress local, OwnClientAcceptor.ClientLister lister, ProxySession.Handler handler)
            throws IOException {
        ServerSocket listener = listen(SocketProvider.HOST, local);
        var acceptor = new OwnClientAcceptor(listener, /* batchWaitMillis= */ 1, lister);
        return addLoop(listener, () -> acceptor.acceptBatch(socket -> serve(SocketProvider.HOST, socket, handler)));
    }

    /** @param target resolved anew for each connection */
    public InetSocketAddress bindTcpForward(
            SocketProvider from, InetSocketAddress local, SocketProvider to, InetSocketAddress target)
            throws IOException {
        return bindTcpForward(from, local, to, target, HeaderEncoder.NONE);
    }

    public synchronized InetSocketAddress bindTcpForward(
            SocketProvider from,
            InetSocketAddress local,
            SocketProvider to,
            InetSocketAddress target,
            HeaderEncoder header)
            throws IOException {
        ProxySession.Handler handler = forwardTo(to, target, header);
        ServerSocket listener = listen(from, local);
        forwards.put(new Port(from, listener.getLocalPort()), listener);
        return addLoop(listener, () -> serve(from, listener.accept(), handler));
    }

    ProxySession.Handler forwardTo(SocketProvider to, InetSocketAddress target, HeaderEncoder header) {
        return session -> {
            Connection server;
            try {
                byte[] bytes = header.encode(session.client().socket());
                server = session.connect(to, target);
                server.write(Unpooled.wrappedBuffer(bytes));
            } catch (IOException e) {
                // The client sees only a reset.
                warn("Cannot forward a connection to " + NetUtil.toSocketAddressString(target), e);
                throw e;
            }
            session.relay(server);
        };
    }

    /** Returns the ports of the TCP forwards from a network. */
    public synchronized Set<Integer> forwardedPorts(SocketProvider from) {
        return forwards.keySet().stream()
                .filter(port -> port.network().equals(from))
                .map(Port::number)
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Removes a TCP forward whose port has been drained. Its remaining clients have received everything, so they get no
     * reset, which could discard what they have not read yet.
     */
    public synchronized void removeDrainedForward(SocketProvider from, int number) {
        var port = new Port(from, number);
        ServerSocket listener = forwards.remove(port);
        if (listener != null) {
            listeners.remove(listener);
            SocketTask.runQuietly(listener::close);
        }
        sessions.forEach((session, origin) -> {
            if (origin.equals(port)) {
                session.client().finish();
                session.close();
            }
        });
    }

    /** @param target resolved anew for each sender */
    public synchronized InetSocketAddress bindUdpForward(
            SocketProvider from, InetSocketAddress local, SocketProvider to, InetSocketAddress target)
            throws IOException {
        requireOpen();
        DatagramSocket listener = from.newDatagramSocket(local);
        udpForwards.incrementAndGet();
        var forwarder = new UdpForwarder(
                listener, from, to, target, () -> Math.max(1, ProxyLimits.MAX_UDP_FLOWS / udpForwards.get()));
        listeners.add(forwarder);
        loops.add(() -> repeatUntil(this::isClosed, forwarder::run));
        return new InetSocketAddress(local.getAddress(), listener.getLocalPort());
    }

    private synchronized InetSocketAddress bind(
            SocketProvider network, InetSocketAddress local, ProxySession.Handler handler) throws IOException {
        ServerSocket listener = listen(network, local);
        return addLoop(listener, () -> serve(network, listener.accept(), handler));
    }

    private ServerSocket listen(SocketProvider network, InetSocketAddress local) throws IOException {
        requireOpen();
        ServerSocket listener = network.newServerSocket();
        listeners.add(listener);
        listener.bind(local, ProxyLimits.BACKLOG);
        return listener;
    }

    private InetSocketAddress addLoop(ServerSocket listener, SocketTask accept) {
        loops.add(() -> repeatUntil(listener::isClosed, accept));
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    /** Starts to serve the ports that have been bound since the last call. */
    public synchronized void start() throws IOException {
        requireOpen();
        while (!loops.isEmpty()) {
            SocketTask.start(loops.remove(0));
        }
    }

    /** Outlasts temporary failures, such as a lack of file descriptors. */
    private void repeatUntil(BooleanSupplier isClosed, SocketTask accept) {
        while (!isClosed.getAsBoolean()) {
            try {
                accept.run();
            } catch (IOException e) {
                LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
                if (!isClosed.getAsBoolean()) {
                    warn("Cannot accept a proxy connection", e);
                }
            }
        }
    }

    private synchronized void serve(SocketProvider network, Socket socket, ProxySession.Handler handler) {
        try {
            requireOpen();
            var client = new SessionQuota.Client(
                    network.ownerOf(socket.getInetAddress()), socket.getInetAddress(), socket.getLocalPort());
            quota.check(client);
            var session = new ProxySession(socket);
            SocketTask.start(() -> {
                try (session) {
                    handler.serve(session);
                    session.finish();
                } finally {
                    remove(session, client);
                }
            });
            sessions.put(session, new Port(network, socket.getLocalPort()));
            quota.add(client, 1);
        } catch (IOException e) {
            warn("Refused a proxy connection", e);
            reset(socket);
        }
    }

    private synchronized void remove(ProxySession session, SessionQuota.Client client) {
        quota.add(client, -1);
        sessions.remove(session);
        notifyAll();
    }

    int sessionCount() {
        return sessions.size();
    }

    static void reset(Socket socket) {
        SocketTask.runQuietly(() -> socket.setSoLinger(true, 0));
        SocketTask.runQuietly(socket::close);
    }

    private synchronized void warn(String message, IOException cause) {
        if (!closed && nextWarning.hasPassed()) {
            nextWarning = Deadline.after(WARNING_INTERVAL);
            LOGGER.log(Level.WARNING, "{0}: {1}", message, cause.getMessage());
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private void requireOpen() throws SocketException {
        if (isClosed()) {
            throw new SocketException("The peer is closed");
        }
    }

    /** Waits until no session is left, the timeout has passed or this thread is interrupted. */
    synchronized void awaitIdle(Deadline deadline) {
        SocketTask.runQuietly(() -> {
            while (!sessions.isEmpty() && !deadline.hasPassed()) {
                deadline.await((remaining, unit) -> {
                    unit.timedWait(this, remaining);
                    return true;
                });
            }
        });
    }

    /** Releases all ports, and resets all connections. Idempotent. */
    @Override
    public synchronized void close() {
        closed = true;
        listeners.forEach(listener -> SocketTask.runQuietly(listener::close));
        sessions.keySet().forEach(ProxySession::close);
    }
}
