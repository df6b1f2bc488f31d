package io.wgfabric.peer.internal.proxy;

import io.wgfabric.peer.internal.node.UserspaceNode;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Selects an HTTP proxy to the overlay that serves only this process, and starts it on first use. Thread-safe. */
public final class OverlayProxySelector extends ProxySelector implements Closeable {
    private final ProxyServer server = new ProxyServer();
    private final SocketProvider overlay;
    private final OwnClientAcceptor.ClientLister lister;
    private @Nullable Proxy proxy;

    public OverlayProxySelector(UserspaceNode node) {
        overlay = new OverlaySocketProvider(node);
        lister = node.netstack()::ownClientsOf;
    }

    /** Fails once closed, because another user could have taken the port, and a direct connection would leave the overlay. */
    @Override
    public synchronized List<Proxy> select(URI uri) {
        try {
            server.requireOpen();
            if (proxy == null) {
                InetSocketAddress address = server.bindPrivateHttp(overlay, lister);
                server.start();
                proxy = new Proxy(Proxy.Type.HTTP, address);
            }
            return List.of(proxy);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    @Override
    public void connectFailed(URI uri, SocketAddress address, IOException failure) {
        // There is no other proxy to try.
    }

    @Override
    public void close() {
        server.close();
    }
}
