package io.wgfabric.peer.internal.proxy;

import io.wgfabric.peer.internal.node.UserspaceNode;
import java.io.Closeable;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** The proxies and forwards from loopback ports to the overlay that serve only this process. Thread-safe. */
public final class PrivateProxies implements Closeable {
    public static final InetSocketAddress FREE_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    /** @param stop releases the port and resets its connections; idempotent */
    public record Listener(InetSocketAddress address, Runnable stop) {}

    private final SocketProvider overlay;
    private final OwnClientAcceptor.ClientLister lister;
    private final Set<ProxyServer> servers = new HashSet<>();
    private boolean closed;

    public PrivateProxies(UserspaceNode node) {
        overlay = new OverlaySocketProvider(node);
        lister = node.netstack()::ownClientsOf;
    }

    Listener startHttp() throws IOException {
        return start(FREE_PORT, server -> HttpProxyHandler.forThisProcess(overlay));
    }

    public Listener startSocks(SocksCredential credential) throws IOException {
        return start(FREE_PORT, server -> new SocksHandler(overlay, credential));
    }

    public Listener startForward(InetSocketAddress local, InetSocketAddress target) throws IOException {
        if (local.isUnresolved() || !local.getAddress().isLoopbackAddress()) {
            throw new BindException("Cannot forward from " + local
                    + ": use a loopback address, or a name that the hosts file maps to one");
        }
        return start(local, server -> server.forwardTo(overlay, target, ProxyServer.HeaderEncoder.NONE));
    }

    private synchronized Listener start(InetSocketAddress local, Function<ProxyServer, ProxySession.Handler> handler)
            throws IOException {
        requireOpen();
        var server = new ProxyServer();
        try {
            InetSocketAddress address = server.bindPrivate(local, lister, handler.apply(server));
            server.start();
            servers.add(server);
            return new Listener(address, () -> stop(server));
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    private synchronized void stop(ProxyServer server) {
        servers.remove(server);
        server.close();
    }

    synchronized void requireOpen() throws SocketException {
        if (closed) {
            throw new SocketException("The peer is closed");
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        List.copyOf(servers).forEach(this::stop);
    }
}
