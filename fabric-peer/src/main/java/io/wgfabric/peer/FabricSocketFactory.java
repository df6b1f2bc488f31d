package io.wgfabric.peer;

import io.wgfabric.peer.internal.socket.OverlaySockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Properties;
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
    private final @Nullable InetSocketAddress destination;
    private final int timeoutMillis;

    /** Uses the only running peer in this JVM. Creating a socket fails if there is none or more than one. */
    public FabricSocketFactory() {
        this(null, null);
    }

    /**
     * Uses one of the running peers in this JVM.
     *
     * @param peerName its node name or ID, or null if there is only one
     */
    public FabricSocketFactory(@Nullable String peerName) {
        this(null, peerName);
    }

    /**
     * For the PostgreSQL JDBC driver, which would ask the host's DNS server for the name before connecting a socket. If
     * the URL has one host, {@link #createSocket()} therefore returns a connected socket.
     *
     * @param settings the driver's connection properties, in which {@code socketFactoryArg} can select the peer
     */
    public FabricSocketFactory(Properties settings) {
        sockets = null;
        peerName = settings.getProperty("socketFactoryArg");
        String host = settings.getProperty("PGHOST");
        destination = host == null || host.contains(",")
                ? null
                : InetSocketAddress.createUnresolved(host, Integer.parseInt(settings.getProperty("PGPORT", "5432")));
        timeoutMillis = Math.multiplyExact(Integer.parseInt(settings.getProperty("connectTimeout", "10")), 1000);
    }

    FabricSocketFactory(@Nullable OverlaySockets sockets, @Nullable String peerName) {
        this.sockets = sockets;
        this.peerName = peerName;
        destination = null;
        timeoutMillis = FabricPeer.CONNECT_TIMEOUT_MILLIS;
    }

    @Override
    public Socket createSocket() throws IOException {
        return destination == null ? newSocket() : connect(destination, new InetSocketAddress(0));
    }

    private Socket newSocket() throws IOException {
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
        Socket socket = newSocket();
        socket.bind(local);
        socket.connect(remote, timeoutMillis);
        return socket;
    }
}
