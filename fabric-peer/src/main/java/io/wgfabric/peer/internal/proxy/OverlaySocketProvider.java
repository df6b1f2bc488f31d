package io.wgfabric.peer.internal.proxy;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.peer.internal.node.UserspaceNode;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;

/** The sockets of a userspace peer. */
public record OverlaySocketProvider(UserspaceNode node) implements SocketProvider {
    @Override
    public List<InetAddress> resolve(String host) throws UnknownHostException {
        return node.resolve(host);
    }

    /** An overlay socket resolves the name itself, and races the replicas of a service. */
    @Override
    public List<InetSocketAddress> candidates(String host, int port) {
        return List.of(InetSocketAddress.createUnresolved(host, port));
    }

    @Override
    public Socket newSocket() throws IOException {
        return node.sockets().newSocket();
    }

    @Override
    public ServerSocket newServerSocket() {
        return node.sockets().newServerSocket();
    }

    @Override
    public DatagramSocket newDatagramSocket(InetSocketAddress local) throws IOException {
        return node.sockets().newDatagramSocket(local.getPort());
    }

    @Override
    public Prefix ownerOf(InetAddress client) {
        return node.netstack().config().ownerOf(Address.of(client));
    }
}
