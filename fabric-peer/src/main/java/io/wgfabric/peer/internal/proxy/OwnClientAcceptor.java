package io.wgfabric.peer.internal.proxy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Accepts only the connections that this process has opened. Other processes occupy no thread and no session, and nothing
 * that they send is read. Not thread-safe.
 *
 * <p>It alternates between accepting a batch and listing the process's connections. A listing is therefore newer than the
 * sockets that it decides, and a listed endpoint belongs to the last socket that was accepted from it.
 */
final class OwnClientAcceptor {
    private static final int MAX_BATCH = 256;

    /** A listing can miss a socket while others are opened or closed. */
    private static final int MAX_LISTINGS = 4;

    interface ClientLister {
        /** Returns the client endpoints of the connections to a server that this process has both opened and accepted. */
        Set<InetSocketAddress> ownClientsOf(InetSocketAddress server) throws IOException;
    }

    private final ServerSocket listener;
    private final int batchWaitMillis;
    private final ClientLister lister;
    private final Map<SocketAddress, Socket> pending = new HashMap<>();

    /** @param batchWaitMillis how long a batch waits for one more connection, at least 1. A delayed thread may end it early */
    OwnClientAcceptor(ServerSocket listener, int batchWaitMillis, ClientLister lister) {
        this.batchWaitMillis = batchWaitMillis;
        this.listener = listener;
        this.lister = lister;
    }

    /** Waits for connections, passes on those of this process, and resets the others. */
    void acceptBatch(Consumer<Socket> onAccept) throws IOException {
        try {
            fillBatch();
            for (int i = 0; i < MAX_LISTINGS && !pending.isEmpty(); i++) {
                lister.ownClientsOf((InetSocketAddress) listener.getLocalSocketAddress()).stream()
                        .map(pending::remove)
                        .filter(Objects::nonNull)
                        .forEach(onAccept);
            }
        } finally {
            pending.values().forEach(ProxyServer::reset);
            pending.clear();
        }
    }

    private void fillBatch() throws IOException {
        try {
            for (int i = 0; i < MAX_BATCH; i++) {
                listener.setSoTimeout(i == 0 ? 0 : batchWaitMillis);
                Socket socket = listener.accept();
                Optional.ofNullable(pending.put(socket.getRemoteSocketAddress(), socket))
                        .ifPresent(ProxyServer::reset);
            }
        } catch (SocketTimeoutException e) {
            // No more connections are waiting.
        }
    }
}
