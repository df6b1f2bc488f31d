package io.wgfabric.jgroups.internal.transport;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jgroups.util.Util;

/**
 * Connects Raft members over TCP, on one port each.
 *
 * @param bind the local address to listen on
 * @param advertisedAddress the address at which the other members reach this one; may be unresolved
 * @param members supplies the other members' current addresses without blocking. Host names are resolved for every
 *     connection attempt, so that a member can start late or move
 */
public record TcpNetwork(
        InetSocketAddress bind, InetSocketAddress advertisedAddress, Supplier<List<InetSocketAddress>> members)
        implements MemberNetwork {
    private static final int BACKLOG = 256;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);

    @Override
    public Closeable listen(Consumer<Socket> acceptor) throws IOException {
        var listener = new ServerSocket();
        try {
            listener.bind(bind, BACKLOG);
        } catch (IOException e) {
            listener.close();
            throw new IOException(
                    "cannot listen on " + bind.getHostString() + ":" + bind.getPort() + " (" + e.getMessage()
                            + "); check that the address is local and that no other process uses the port",
                    e);
        }
        Thread thread =
                Thread.ofPlatform().daemon().name("fabric-raft-listener").start(() -> accept(listener, acceptor));
        return () -> {
            listener.close();
            // The port stays bound until the thread has left accept().
            Util.interruptAndWaitToDie(thread);
        };
    }

    private static void accept(ServerSocket listener, Consumer<Socket> acceptor) {
        while (!listener.isClosed()) {
            try {
                acceptor.accept(listener.accept());
            } catch (IOException e) {
                // The listener was closed, or the process is out of file descriptors.
                LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
            }
        }
    }

    @Override
    public List<InetSocketAddress> memberAddresses() {
        return members.get();
    }

    @Override
    public Socket connect(SocketAddress address, int failures) throws IOException {
        var target = (InetSocketAddress) address;
        InetAddress[] hosts = InetAddress.getAllByName(target.getHostString());
        var socket = new Socket(Proxy.NO_PROXY);
        try {
            InetAddress host = hosts[Math.floorMod(failures, hosts.length)];
            socket.connect(new InetSocketAddress(host, target.getPort()), (int) CONNECT_TIMEOUT.toMillis());
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }
}
