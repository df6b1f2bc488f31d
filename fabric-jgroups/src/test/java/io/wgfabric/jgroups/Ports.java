package io.wgfabric.jgroups;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** The ports on which members of tests listen. */
public final class Ports {
    /** Test classes run in several processes at once: each takes every eighth port, beginning with its own number. */
    private static final int FORKS = 8;

    private static final int FORK = Integer.getInteger("fabric.test.fork", 0) % FORKS;
    private static final int FIRST = 10_000;
    private static final int LAST = 32_000;
    private static final int TRIES = 100;
    private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();

    private Ports() {}

    /**
     * Returns a TCP port of loopback that nobody has now and no other caller was given, and that no connection gets by
     * itself before the member has it: it lies below those that the system gives out.
     */
    public static InetSocketAddress free() {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        for (int i = 0; i < TRIES; i++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST / FORKS, LAST / FORKS) * FORKS + FORK;
            if (!GIVEN.add(port)) {
                continue;
            }
            try (ServerSocket socket = new ServerSocket(port, 1, loopback)) {
                return new InetSocketAddress(loopback, socket.getLocalPort());
            } catch (BindException e) {
                // Somebody else has this port.
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
        throw new IllegalStateException("no free port in " + TRIES + " tries");
    }
}
