package io.wgfabric.peer.internal.proxy;

import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;

/** Opens sockets on one network: the host's, or the overlay. Thread-safe. */
public interface SocketProvider {
    SocketProvider HOST = new HostSocketProvider();

    /** Returns at least one address for a host name or an address literal. */
    List<InetAddress> resolve(String host) throws UnknownHostException;

    /** Returns the addresses to which new sockets should connect, one after the other, to reach a host. */
    List<InetSocketAddress> candidates(String host, int port) throws UnknownHostException;

    /** Identifies the host whose share of the resources a client uses. One host can have many addresses. */
    Prefix ownerOf(InetAddress client);

    /** Returns an unconnected socket. */
    Socket newSocket() throws IOException;

    /** Returns an unbound server socket. */
    ServerSocket newServerSocket() throws IOException;

    DatagramSocket newDatagramSocket(InetSocketAddress local) throws IOException;
}
