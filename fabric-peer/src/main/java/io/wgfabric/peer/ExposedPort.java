package io.wgfabric.peer;

import io.wgfabric.peer.internal.netstack.ConnectionInfo;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A TCP port of the overlay whose connections go to a server on this host. See {@link FabricPeer#expose(int)}.
 * Thread-safe.
 */
public final class ExposedPort implements Closeable {
    static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration MAX_DRAIN_TIMEOUT = Duration.ofDays(1);

    private final ExposedPortRegistry registry;
    private final int port;
    private final SocketAddress serverAddress;
    private volatile @Nullable Callable<?> rebinder;

    ExposedPort(ExposedPortRegistry registry, int port, SocketAddress serverAddress) {
        this.registry = registry;
        this.port = port;
        this.serverAddress = serverAddress;
    }

    /** Returns the port on the overlay. */
    public int port() {
        return port;
    }

    /**
     * Returns the address on which the server must listen. Unless you have chosen it, it is a {@link
     * java.net.UnixDomainSocketAddress}. A closed server leaves its socket file behind, so delete that to bind again.
     */
    public SocketAddress serverAddress() {
        return serverAddress;
    }

    /**
     * Sets the action that makes the server listen on {@link #serverAddress} again after its Unix socket was deleted, as
     * by a cleanup of temporary files. Set it once the server listens, and close this port before the server. It runs
     * on a thread of the peer, which {@link FabricPeer#close} waits for, so it must neither close the peer nor exit the JVM.
     * Its result is ignored.
     *
     * <p>If it throws, the peer {@linkplain FabricPeer#failure fails}, because no caller could reach the server. Without an
     * action, the peer fails if the socket's directory is deleted, and does not notice the deletion of only the socket.
     */
    public void onSocketDeleted(Callable<?> action) {
        rebinder = Objects.requireNonNull(action);
    }

    boolean canRebind() {
        return rebinder != null;
    }

    void rebind() throws IOException {
        String problem = "the socket " + serverAddress + " of port " + port + " was deleted";
        Callable<?> action = rebinder;
        if (action == null) {
            throw new IOException(problem + "; restart the application, and see ExposedPort.onSocketDeleted");
        }
        try {
            action.call();
        } catch (Exception e) {
            throw new IOException(problem + ", and its server cannot listen again: " + e, e);
        }
    }

    /**
     * Returns the caller's address and port on the overlay, such as for an access log. To authorize it, use {@link
     * FabricPeer#caller(SocketAddress, SocketAddress)}.
     *
     * @param remote the remote address of a connection that the server has accepted on this port's Unix socket
     * @return empty if the connection does not come from the overlay
     */
    public Optional<InetSocketAddress> remoteEndpoint(SocketAddress remote) {
        return ConnectionInfo.ofSocketName(remote.toString()).map(ConnectionInfo::remote);
    }

    /** Returns the overlay address and port to which the caller has connected. Otherwise like {@link #remoteEndpoint}. */
    public Optional<InetSocketAddress> localEndpoint(SocketAddress remote) {
        return ConnectionInfo.ofSocketName(remote.toString()).map(ConnectionInfo::local);
    }

    /** Calls {@link #close(Duration)} with 10 s. */
    @Override
    public void close() {
        close(DRAIN_TIMEOUT);
    }

    /**
     * Refuses new connections, and waits until the server has closed the open ones and their data has reached the callers.
     * Stop the server first, because an idle connection that it keeps open takes the whole timeout. A connection whose
     * output the server has shut down counts as closed. Idempotent.
     *
     * @param timeout from zero to one day; the remaining connections are reset after it
     * @throws IllegalArgumentException if the timeout is out of range
     */
    public void close(Duration timeout) {
        if (timeout.isNegative() || timeout.compareTo(MAX_DRAIN_TIMEOUT) > 0) {
            throw new IllegalArgumentException("the timeout must be from zero to one day: " + timeout);
        }
        registry.close(List.of(this), timeout);
    }
}
