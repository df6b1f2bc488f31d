package io.wgfabric.peer.internal.proxy;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;

/** The sockets of the operating system. */
class HostSocketProvider implements SocketProvider {
    @Override
    public List<InetAddress> resolve(String host) throws UnknownHostException {
        return List.of(InetAddress.getAllByName(host));
    }

    @Override
    public List<InetSocketAddress> candidates(String host, int port) throws UnknownHostException {
        return resolve(host).stream()
                .map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    @Override
    public Socket newSocket() {
        return new Socket(Proxy.NO_PROXY);
    }

    @Override
    public ServerSocket newServerSocket() throws IOException {
        return new ServerSocket();
    }

    @Override
    public DatagramSocket newDatagramSocket(InetSocketAddress local) throws IOException {
        return new DatagramSocket(local);
    }

    @Override
    public Prefix ownerOf(InetAddress client) {
        return Address.of(client).toPrefix();
    }
}
