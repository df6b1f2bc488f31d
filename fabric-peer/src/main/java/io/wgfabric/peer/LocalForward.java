package io.wgfabric.peer;

import io.wgfabric.peer.internal.proxy.PrivateProxies;
import java.io.Closeable;

/** A loopback port that leads to one port on the overlay, from {@link FabricPeer#forward(String, int)}. Thread-safe. */
public final class LocalForward implements Closeable {
    private final PrivateProxies.Listener listener;

    LocalForward(PrivateProxies.Listener listener) {
        this.listener = listener;
    }

    /** Returns the loopback address as a literal. Do not use {@code localhost}, which can resolve to another one. */
    public String host() {
        return listener.address().getAddress().getHostAddress();
    }

    public int port() {
        return listener.address().getPort();
    }

    /**
     * Gives the open connections 2 s to end, then resets them and releases the port. Close the clients first, because
     * another process can then take the port and receive their reconnects. Idempotent.
     */
    @Override
    public void close() {
        listener.stop().run();
    }
}
