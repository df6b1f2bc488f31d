package io.wgfabric.jgroups.internal;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** Allocates listen ports for test members. */
final class TestPorts {
    /** The number of parallel test JVMs. Each uses every eighth port, offset by its fork number. */
    private static final int FORKS = 8;

    private static final int FORK = Integer.getInteger("fabric.test.fork", 0) % FORKS;
    private static final int MIN_PORT = 10_000;
    private static final int MAX_PORT = 32_000;
    private static final int MAX_ATTEMPTS = 100;
    private static final Set<Integer> ALLOCATED = ConcurrentHashMap.newKeySet();

    private TestPorts() {}

    /**
     * Returns a loopback address with a free TCP port. No port is returned twice. The port is below the ephemeral
     * range, so no outbound connection can take it before the member binds it.
     */
    static InetSocketAddress allocate() {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            int port = ThreadLocalRandom.current().nextInt(MIN_PORT / FORKS, MAX_PORT / FORKS) * FORKS + FORK;
            if (!ALLOCATED.add(port)) {
                continue;
            }
            try (ServerSocket socket = new ServerSocket(port, 1, loopback)) {
                return new InetSocketAddress(loopback, socket.getLocalPort());
            } catch (BindException e) {
                // The port is in use; try another.
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
        throw new IllegalStateException("no free port found after " + MAX_ATTEMPTS + " attempts");
    }
}
