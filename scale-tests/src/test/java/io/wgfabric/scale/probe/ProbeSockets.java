package io.wgfabric.scale.probe;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;

/** The network stack of a {@link Probe}. The default methods use the kernel's. */
public interface ProbeSockets {
    int BACKLOG = 1000;

    /** Returns an unconnected TCP socket. */
    default Socket newSocket() throws IOException {
        return new Socket();
    }

    default ServerSocket listen(InetSocketAddress local) throws IOException {
        return new ServerSocket(local.getPort(), BACKLOG, local.getAddress());
    }

    default DatagramSocket datagramSocket(InetSocketAddress local) throws IOException {
        return new DatagramSocket(local);
    }

    /** Returns the endpoint to bind in order to use a local address. It may cover other addresses too. */
    default InetSocketAddress localEndpoint(String address, int port) {
        return new InetSocketAddress(address, port);
    }

    default List<InetAddress> resolve(String host) throws UnknownHostException {
        return List.of(InetAddress.getAllByName(host));
    }
}
