package io.wgfabric.peer;

import io.wgfabric.peer.internal.socket.OverlaySockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates TCP sockets that connect through a {@link FabricPeer}. The public constructors serve libraries that take the
 * name of a factory class, such as JDBC drivers:
 *
 * <pre>jdbc:postgresql://db-1/shop?socketFactory=io.wgfabric.peer.FabricSocketFactory</pre>
 *
 * <p>Thread-safe. {@link FabricPeer#socketFactory} describes the sockets.
 */
public final class FabricSocketFactory extends SocketFactory {
    private final @Nullable OverlaySockets sockets;
    private final @Nullable String peerName;

    /** Uses the only running peer in this JVM. Creating a socket fails if there is none or more than one. */
    public FabricSocketFactory() {
        this(null, null);
    }

    /**
     * Uses one of the running peers in this JVM.
     *
     * @param peerName its node name, or null if there is only one
     */
    public FabricSocketFactory(@Nullable String peerName) {
        this(null, peerName);
    }

    FabricSocketFactory(@Nullable OverlaySockets sockets, @Nullable String peerName) {
        this.sockets = sockets;
        this.peerName = peerName;
    }

    @Override
    public Socket createSocket() throws IOException {
        return sockets == null ? FabricPeer.find(peerName).socketFactory().createSocket() : sockets.newSocket();
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return createSocket(host, port, null, 0);
    }

    @Override
    public Socket createSocket(InetAddress address, int port) throws IOException {
        return createSocket(address, port, null, 0);
    }

    @Override
    public Socket createSocket(String host, int port, @Nullable InetAddress local, int localPort) throws IOException {
        return connect(InetSocketAddress.createUnresolved(host, port), new InetSocketAddress(local, localPort));
    }

    @Override
    public Socket createSocket(InetAddress address, int port, @Nullable InetAddress local, int localPort)
            throws IOException {
        return connect(new InetSocketAddress(address, port), new InetSocketAddress(local, localPort));
    }

    private Socket connect(InetSocketAddress remote, InetSocketAddress local) throws IOException {
        Socket socket = createSocket();
        socket.bind(local);
        socket.connect(remote, FabricPeer.CONNECT_TIMEOUT_MILLIS);
        return socket;
    }
}
