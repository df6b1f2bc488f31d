package io.wgfabric.peer;

import io.wgfabric.peer.internal.socket.OverlaySockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import javax.net.ServerSocketFactory;
import org.jspecify.annotations.Nullable;

/** Creates server sockets on a peer's overlay addresses. Thread-safe. */
final class FabricServerSocketFactory extends ServerSocketFactory {
    private final OverlaySockets sockets;

    FabricServerSocketFactory(OverlaySockets sockets) {
        this.sockets = sockets;
    }

    @Override
    public ServerSocket createServerSocket() {
        return sockets.newServerSocket();
    }

    @Override
    public ServerSocket createServerSocket(int port) throws IOException {
        return createServerSocket(port, 0);
    }

    @Override
    public ServerSocket createServerSocket(int port, int backlog) throws IOException {
        return createServerSocket(port, backlog, null);
    }

    @Override
    public ServerSocket createServerSocket(int port, int backlog, @Nullable InetAddress address) throws IOException {
        ServerSocket socket = createServerSocket();
        socket.bind(new InetSocketAddress(address, port), backlog);
        return socket;
    }
}
