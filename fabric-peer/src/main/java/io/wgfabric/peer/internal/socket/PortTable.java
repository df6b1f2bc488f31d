package io.wgfabric.peer.internal.socket;

import java.net.BindException;
import java.security.SecureRandom;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/** The bound ports of one protocol. They are allocated here so that they survive a restart of the helper. Thread-safe. */
final class PortTable {
    /** The dynamic ports (RFC 6335 section 6). */
    private static final int FIRST_DYNAMIC = 49_152;

    private static final int DYNAMIC_COUNT = 16_384;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Set<Integer> bound = new ConcurrentSkipListSet<>();

    /** Allocates a port and returns it. 0 selects any free one. */
    int bind(int port) throws BindException {
        if (port != 0) {
            if (bound.add(port)) {
                return port;
            }
            throw new BindException("Port " + port + " is already in use on this peer");
        }
        int start = RANDOM.nextInt(DYNAMIC_COUNT);
        for (int i = 0; i < DYNAMIC_COUNT; i++) {
            int candidate = FIRST_DYNAMIC + (start + i) % DYNAMIC_COUNT;
            if (bound.add(candidate)) {
                return candidate;
            }
        }
        throw new BindException("This peer has no free port");
    }

    void release(int port) {
        bound.remove(port);
    }
}
