package io.wgfabric.agent.internal.system;

import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.DatagramSocket;
import java.net.SocketException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds a node's UDP ports while WireGuard does not use them. They are in the ephemeral range, so another socket could
 * otherwise take the spare port between two key rotations. Thread-safe.
 */
public final class PortReservations implements Closeable {
    private static final Logger LOGGER = System.getLogger(PortReservations.class.getName());

    private final Map<Integer, DatagramSocket> sockets = new HashMap<>();
    private boolean closed;

    /**
     * Reserves a port and returns it.
     *
     * @param required the only acceptable port, or null
     * @param preferred the port to try before any free one, or 0
     */
    public int choose(@Nullable Integer required, int preferred) throws IOException {
        try {
            return reserve(required == null ? preferred : required);
        } catch (SocketException e) {
            if (required != null) {
                throw new IOException(
                        "cannot bind UDP port " + required + " (" + e.getMessage()
                                + "); stop the program that uses it, or choose another port"
                                + (required == preferred ? ", e.g. with 'fabric peer set-port'" : ""),
                        e);
            }
            int port = reserve(0);
            LOGGER.log(Level.WARNING, "UDP port " + preferred + " is in use; moving to port " + port);
            return port;
        }
    }

    /** Reserves a port that WireGuard does not use, unless another socket has it. */
    public synchronized void reclaim(int port) {
        try {
            if (port != 0 && !closed) {
                var unused = reserve(port);
            }
        } catch (SocketException e) {
            LOGGER.log(Level.DEBUG, "Cannot reserve a UDP port: {0}", e.getMessage());
        }
    }

    private synchronized int reserve(int port) throws SocketException {
        var socket = new DatagramSocket(port);
        sockets.put(socket.getLocalPort(), socket);
        return socket.getLocalPort();
    }

    public synchronized void release(int port) {
        Optional.ofNullable(sockets.remove(port)).ifPresent(DatagramSocket::close);
    }

    /** Reserves this port and releases all others. With 0, it reserves none. */
    public synchronized void retainOnly(int port) {
        if (!sockets.keySet().equals(Set.of(port))) {
            releaseAll();
            reclaim(port);
        }
    }

    public synchronized void releaseAll() {
        List.copyOf(sockets.keySet()).forEach(this::release);
    }

    @Override
    public synchronized void close() {
        closed = true;
        releaseAll();
    }
}
