package io.wgfabric.peer.internal.proxy;

import io.wgfabric.peer.internal.netstack.Deadline;
import io.wgfabric.peer.internal.node.UserspaceNode;
import java.io.Closeable;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/** The proxies and forwards from loopback ports to the overlay that serve only this process. Thread-safe. */
public final class PrivateProxies implements Closeable {
    public static final InetSocketAddress FREE_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    /** How long to keep relaying what a client has written before it closed its socket. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    /** @param stop releases the port and ends its connections; idempotent */
    public record Listener(InetSocketAddress address, Runnable stop) {}

    private final SocketProvider overlay;
    private final OwnClientAcceptor.ClientLister lister;
    private final Map<ProxyServer, Duration> closeTimeouts = new HashMap<>();
    private boolean closed;

    public PrivateProxies(UserspaceNode node) {
        overlay = new OverlaySocketProvider(node);
        lister = node.netstack()::ownClientsOf;
    }

    Listener startHttp() throws IOException {
        // HTTP clients wait for their responses, and keep idle connections open.
        return start(FREE_PORT, Duration.ZERO, server -> HttpProxyHandler.forThisProcess(overlay));
    }

    public Listener startSocks(SocksCredential credential) throws IOException {
        return start(FREE_PORT, CLOSE_TIMEOUT, server -> new SocksHandler(overlay, credential));
    }

    public Listener startForward(InetSocketAddress local, InetSocketAddress target) throws IOException {
        if (local.isUnresolved() || !local.getAddress().isLoopbackAddress()) {
            throw new BindException("Cannot forward from " + local
                    + ": use a loopback address, or a name that the hosts file maps to one");
        }
        return start(local, CLOSE_TIMEOUT, server -> server.forwardTo(overlay, target, ProxyServer.HeaderEncoder.NONE));
    }

    private synchronized Listener start(
            InetSocketAddress local, Duration closeTimeout, Function<ProxyServer, ProxySession.Handler> handler)
            throws IOException {
        requireOpen();
        var server = new ProxyServer();
        try {
            InetSocketAddress address = server.bindPrivate(local, lister, handler.apply(server));
            server.start();
            closeTimeouts.put(server, closeTimeout);
            return new Listener(address, () -> stop(List.of(server)));
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    private synchronized void stop(List<ProxyServer> servers) {
        Map<ProxyServer, Deadline> deadlines = new HashMap<>();
        for (ProxyServer server : servers) {
            deadlines.put(
                    server, Deadline.after(Objects.requireNonNullElse(closeTimeouts.remove(server), Duration.ZERO)));
        }
        deadlines.forEach(ProxyServer::awaitIdle);
        servers.forEach(ProxyServer::close);
    }

    synchronized void requireOpen() throws SocketException {
        if (closed) {
            throw new SocketException("The peer is closed");
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        stop(List.copyOf(closeTimeouts.keySet()));
    }
}
