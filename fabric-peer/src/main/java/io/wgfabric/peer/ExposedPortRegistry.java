package io.wgfabric.peer;

import io.wgfabric.peer.internal.netstack.ConnectionInfo;
import io.wgfabric.peer.internal.netstack.SocketDirectory;
import io.wgfabric.peer.internal.node.UserspaceNode;
import io.wgfabric.peer.internal.proxy.OverlaySocketProvider;
import io.wgfabric.peer.internal.proxy.ProxyServer;
import io.wgfabric.peer.internal.proxy.SocketProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The exposed ports of a peer. The helper itself connects to servers on Unix sockets. Connections to TCP servers pass
 * through this JVM, which can send the caller's identity first. Thread-safe.
 */
final class ExposedPortRegistry {
    private final UserspaceNode node;
    private final SocketProvider overlay;
    private final ProxyServer forwards = new ProxyServer();

    /** The open ports, each with the action that releases it. */
    private final Map<ExposedPort, Runnable> ports = new ConcurrentHashMap<>();

    private final Map<ExposedPort, SocketDirectory> directories = new ConcurrentHashMap<>();
    private final Set<String> socketPaths = ConcurrentHashMap.newKeySet();

    ExposedPortRegistry(UserspaceNode node) {
        this.node = node;
        overlay = new OverlaySocketProvider(node);
    }

    ExposedPort exposeUnixSocket(InetSocketAddress local) throws IOException {
        SocketDirectory directory = node.netstack().createSocketDirectory();
        Path socket = directory.socket();
        try {
            int port = node.sockets().expose(local.getPort(), socket);
            socketPaths.add(socket.toString());
            ExposedPort exposed = add(port, UnixDomainSocketAddress.of(socket), () -> {
                directories.values().remove(directory);
                socketPaths.remove(socket.toString());
                node.sockets().stopListening(port);
                directory.delete();
            });
            directories.put(exposed, directory);
            return exposed;
        } catch (IOException e) {
            directory.delete();
            throw e;
        }
    }

    ExposedPort exposeTcpServer(InetSocketAddress local, InetSocketAddress server, ProxyServer.HeaderEncoder header)
            throws IOException {
        int port = forwards.bindTcpForward(overlay, local, SocketProvider.HOST, Objects.requireNonNull(server), header)
                .getPort();
        forwards.start();
        return add(port, server, () -> forwards.removeDrainedForward(overlay, port));
    }

    private ExposedPort add(int port, SocketAddress server, Runnable release) {
        var exposed = new ExposedPort(this, port, server);
        ports.put(exposed, release);
        return exposed;
    }

    /** Makes the servers whose sockets were deleted listen again, and throws if one cannot. */
    void restoreSockets() throws IOException {
        for (var entry : directories.entrySet()) {
            // Without the action, an empty directory can also mean that the server is yet to start, or has stopped.
            if (entry.getValue().isDeleted()
                    || (entry.getKey().canRebind() && entry.getValue().isEmpty())) {
                restoreSocket(entry.getKey(), entry.getValue());
            }
        }
    }

    private synchronized void restoreSocket(ExposedPort port, SocketDirectory directory) throws IOException {
        if (ports.containsKey(port)) {
            if (directory.isDeleted()) {
                directory.recreate();
            }
            port.rebind();
        }
    }

    /** Compares the addresses as text, because Netty's native transports have their own type for them. */
    Optional<ConnectionInfo> connection(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
        return socketPaths.contains(String.valueOf(local))
                ? ConnectionInfo.ofSocketName(String.valueOf(remote))
                : Optional.empty();
    }

    /** Synchronized, so that a second call neither cuts the first one short nor drains a port that is open again. */
    synchronized void close(List<ExposedPort> closing, Duration timeout) {
        Set<Integer> numbers = closing.stream()
                .filter(ports::containsKey)
                .map(ExposedPort::port)
                .collect(Collectors.toUnmodifiableSet());
        node.netstack().drain(numbers, timeout);
        closing.stream().map(ports::remove).filter(Objects::nonNull).forEach(Runnable::run);
    }

    void closeAll() {
        close(List.copyOf(ports.keySet()), ExposedPort.DRAIN_TIMEOUT);
        forwards.close();
    }
}
