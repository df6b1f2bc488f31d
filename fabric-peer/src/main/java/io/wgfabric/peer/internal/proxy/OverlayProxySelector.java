package io.wgfabric.peer.internal.proxy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Selects an HTTP proxy to the overlay that serves only this process, and starts it on first use. Thread-safe. */
public final class OverlayProxySelector extends ProxySelector {
    private final PrivateProxies proxies;
    private @Nullable Proxy proxy;

    public OverlayProxySelector(PrivateProxies proxies) {
        this.proxies = proxies;
    }

    /** Fails once closed, because another user could have taken the port, and a direct connection would leave the overlay. */
    @Override
    public synchronized List<Proxy> select(URI uri) {
        try {
            proxies.requireOpen();
            if (proxy == null) {
                proxy = new Proxy(Proxy.Type.HTTP, proxies.startHttp().address());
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
}
