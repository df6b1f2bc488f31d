package io.wgfabric.peer.internal.socket;

import io.wgfabric.api.net.Address;
import io.wgfabric.peer.internal.netstack.ConnectionInfo;
import io.wgfabric.peer.internal.netstack.Deadline;
import io.wgfabric.peer.internal.netstack.HelperChannel;
import io.wgfabric.peer.internal.netstack.Netstack;
import io.wgfabric.protocol.internal.access.ClusterServices;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Creates the sockets of one userspace peer. They reach only the overlay, and never the host's network. Thread-safe. */
public final class OverlaySockets {
    static final InetAddress WILDCARD = new InetSocketAddress(0).getAddress();

    public interface Resolver {
        /** Resolves a host name or an address literal. */
        Netstack.Host resolve(String host) throws UnknownHostException;
    }

    private final Netstack netstack;
    private final Resolver resolver;
    private final PortTable tcpPorts = new PortTable();
    private final PortTable udpPorts = new PortTable();

    public OverlaySockets(Netstack netstack, Resolver resolver) {
        this.netstack = netstack;
        this.resolver = resolver;
    }

    /** Returns an unconnected socket, which also accepts an unresolved address. */
    public Socket newSocket() throws IOException {
        return new Socket(new TcpSocketImpl(this)) {};
    }

    /** Returns an unbound server socket. */
    public ServerSocket newServerSocket() {
        return new ServerSocket(new TcpSocketImpl(this)) {
            @Override
            public Socket accept() throws IOException {
                if (!isBound()) {
                    throw new SocketException("Socket is not bound yet");
                }
                Socket socket = newSocket();
                implAccept(socket);
                return socket;
            }
        };
    }

    /** Returns a UDP socket that is bound to a port, or to any free one if that is 0. */
    public DatagramSocket newDatagramSocket(int port) throws IOException {
        DatagramSocket socket = new OverlayDatagramSocket();
        socket.bind(new InetSocketAddress(port));
        return socket;
    }

    public boolean owns(DatagramSocket socket) {
        return socket instanceof OverlayDatagramSocket overlay && overlay.owner() == this;
    }

    /** Returns the connection under a socket, if it belongs to this peer, has the given direction and is open. */
    public Optional<ConnectionInfo> connection(Socket socket, boolean inbound) {
        try {
            return Optional.ofNullable(socket.getOption(new ConnectionOption(this, inbound)));
        } catch (IOException | UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    /** Opens a connection as a plain, blocking channel. */
    public SocketChannel openChannel(InetSocketAddress destination, Deadline deadline) throws IOException {
        return netstack.detach(connect(destination, /* unframed= */ true, deadline, channel -> {}));
    }

    Netstack netstack() {
        return netstack;
    }

    /** Connects to the first of a host's addresses that accepts; see {@link Netstack#connect}. */
    Netstack.Connection connect(
            InetSocketAddress destination, boolean unframed, Deadline deadline, Consumer<HelperChannel> onWait)
            throws IOException {
        int port = destination.getPort();
        if (port == 0) {
            throw new ConnectException("Cannot connect to port 0");
        }
        return netstack.connect(resolve(destination), port, unframed, deadline, onWait);
    }

    /**
     * Returns the addresses to try. A library may already have looked up the name in the host's DNS, where it can mean
     * another machine, so its address is kept only if the cluster agrees. The others of its family follow, because
     * they may be replicas of a service.
     */
    Netstack.Host resolve(InetSocketAddress destination) throws IOException {
        netstack.requireOpen();
        Netstack.Host host = resolver.resolve(destination.getHostString());
        List<InetAddress> addresses = host.addresses();
        InetAddress chosen = destination.getAddress();
        if (chosen == null || !addresses.contains(chosen)) {
            return host;
        }
        List<InetAddress> ordered = Stream.concat(
                        Stream.of(chosen), addresses.stream().filter(chosen.getClass()::isInstance))
                .distinct()
                .toList();
        return new Netstack.Host(ordered, host.isService());
    }

    void requireBindable(InetAddress address) throws SocketException {
        netstack.requireOpen();
        if (!address.isAnyLocalAddress() && !netstack.config().addresses().contains(Address.of(address))) {
            throw new BindException(address.getHostAddress() + " is not an overlay address of this peer");
        }
    }

    int listen(int port) throws BindException {
        int bound = bindTcp(port);
        netstack.update(config -> config.withListener(bound));
        return bound;
    }

    /** Makes the helper pass a port's connections to a Unix socket, and returns the port. */
    public int expose(int port, Path server) throws BindException {
        int bound = bindTcp(port);
        netstack.update(config -> config.withServer(bound, server));
        return bound;
    }

    private int bindTcp(int port) throws BindException {
        if (port == ClusterServices.ECHO_PORT) {
            throw new BindException(
                    "TCP port " + port + " is reserved for pings, which the access policy always allows");
        }
        return tcpPorts.bind(port);
    }

    public void stopListening(int port) {
        // In this order, or a new listener on the port could inherit the helper's pending connections.
        netstack.update(config -> config.withoutPorts(Set.of(port)));
        tcpPorts.release(port);
    }

    private final class OverlayDatagramSocket extends DatagramSocket {
        OverlayDatagramSocket() {
            super(new UdpSocketImpl(netstack, udpPorts));
        }

        OverlaySockets owner() {
            return OverlaySockets.this;
        }
    }
}
