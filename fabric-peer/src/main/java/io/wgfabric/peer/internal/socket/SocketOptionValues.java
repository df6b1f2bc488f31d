package io.wgfabric.peer.internal.socket;

import io.wgfabric.peer.internal.netstack.Deadline;
import java.net.SocketException;
import java.net.SocketOption;
import java.net.SocketOptions;
import java.net.StandardSocketOptions;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The options of a socket. Only the timeout and a linger time of 0 have an effect. Libraries set the others routinely, so
 * they are accepted as hints. Thread-safe.
 */
final class SocketOptionValues {
    static final Map<SocketOption<?>, Integer> IDS = Map.of(
            StandardSocketOptions.TCP_NODELAY, SocketOptions.TCP_NODELAY,
            StandardSocketOptions.SO_KEEPALIVE, SocketOptions.SO_KEEPALIVE,
            StandardSocketOptions.SO_REUSEADDR, SocketOptions.SO_REUSEADDR,
            StandardSocketOptions.SO_LINGER, SocketOptions.SO_LINGER,
            StandardSocketOptions.SO_SNDBUF, SocketOptions.SO_SNDBUF,
            StandardSocketOptions.SO_RCVBUF, SocketOptions.SO_RCVBUF,
            StandardSocketOptions.IP_TOS, SocketOptions.IP_TOS);

    private static final int BUFFER_BYTES = 64 << 10;

    private final Map<Integer, Object> values = new ConcurrentHashMap<>(Map.of(
            SocketOptions.SO_TIMEOUT,
            0,
            SocketOptions.TCP_NODELAY,
            true,
            SocketOptions.SO_KEEPALIVE,
            true,
            SocketOptions.SO_REUSEADDR,
            true,
            SocketOptions.SO_OOBINLINE,
            false,
            SocketOptions.SO_BROADCAST,
            false,
            SocketOptions.SO_LINGER,
            -1,
            SocketOptions.SO_SNDBUF,
            BUFFER_BYTES,
            SocketOptions.SO_RCVBUF,
            BUFFER_BYTES,
            SocketOptions.IP_TOS,
            0));

    static int idOf(SocketOption<?> option) {
        Integer id = IDS.get(option);
        if (id == null) {
            throw new UnsupportedOperationException("unsupported socket option: " + option);
        }
        return id;
    }

    Object get(int id) throws SocketException {
        return requireSupported(id, values.get(id));
    }

    void set(int id, Object value) throws SocketException {
        boolean lingerOff = id == SocketOptions.SO_LINGER && value instanceof Boolean;
        var unused = requireSupported(id, values.replace(id, lingerOff ? -1 : value));
    }

    private static Object requireSupported(int id, @Nullable Object value) throws SocketException {
        if (value == null) {
            throw new SocketException("Unsupported socket option " + id);
        }
        return value;
    }

    Deadline readDeadline() throws SocketException {
        return Deadline.ofSocketTimeout((Integer) get(SocketOptions.SO_TIMEOUT));
    }
}
