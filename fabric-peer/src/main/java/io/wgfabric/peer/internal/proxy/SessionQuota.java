package io.wgfabric.peer.internal.proxy;

import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Shares a number of sessions among remote clients. A client may hold a multiple of what is still free, so it can use
 * most of an idle server, but always leaves room for another client or port (Choudhury and Hahne, "Dynamic queue length
 * thresholds for shared-memory packet switches", 1998). Local clients may use all sessions. Not thread-safe.
 */
final class SessionQuota {
    /** Alone, an owner gets seven eighths of the sessions. */
    private static final int OWNER_FACTOR = 7;

    /** Alone, an address gets three quarters of the sessions on one port. */
    private static final int PORT_FACTOR = 3;

    /** @param owner see {@link SocketProvider#ownerOf} */
    record Client(Prefix owner, InetAddress address, int serverPort) {}

    private final int capacity;
    private final Map<Prefix, Integer> byOwner = new HashMap<>();
    private final Map<Client, Integer> byPort = new HashMap<>();
    private int used;

    SessionQuota(int capacity) {
        this.capacity = capacity;
    }

    /** Throws if a client may not have another session. */
    void check(Client client) throws IOException {
        int free = capacity - used;
        if (free == 0) {
            throw new IOException("the limit of " + capacity + " connections, which depends on -Xmx, is reached");
        }
        if (!client.address().isLoopbackAddress()
                && (byOwner.getOrDefault(client.owner(), 0) >= OWNER_FACTOR * free
                        || byPort.getOrDefault(client, 0) >= PORT_FACTOR * free)) {
            throw new IOException(client.address().getHostAddress() + " has used its share of the " + capacity
                    + " connections that -Xmx allows");
        }
    }

    /** Changes the number of sessions that a client holds. */
    void add(Client client, int change) {
        used += change;
        byOwner.merge(client.owner(), change, Integer::sum);
        byOwner.remove(client.owner(), 0);
        byPort.merge(client, change, Integer::sum);
        byPort.remove(client, 0);
    }
}
