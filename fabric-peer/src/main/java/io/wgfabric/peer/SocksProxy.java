package io.wgfabric.peer;

import io.wgfabric.peer.internal.proxy.PrivateProxies;
import io.wgfabric.peer.internal.proxy.SocksCredential;
import java.io.Closeable;
import java.io.IOException;

/** A SOCKS5 proxy to the overlay on a loopback port, from {@link FabricPeer#openSocksProxy}. Thread-safe. */
public final class SocksProxy implements Closeable {
    private final SocksCredential credential = SocksCredential.random();
    private final PrivateProxies.Listener listener;

    SocksProxy(PrivateProxies proxies) throws IOException {
        listener = proxies.startSocks(credential);
    }

    /** Returns the loopback address as a literal. Do not use {@code localhost}, which can resolve to another one. */
    public String host() {
        return listener.address().getAddress().getHostAddress();
    }

    public int port() {
        return listener.address().getPort();
    }

    public String username() {
        return credential.username();
    }

    /** Returns this proxy's random password. It needs no escaping in a URL. */
    public String password() {
        return credential.password();
    }

    /**
     * Closes the proxy as {@link LocalForward#close} closes a forward.
     */
    @Override
    public void close() {
        listener.stop().run();
    }
}
