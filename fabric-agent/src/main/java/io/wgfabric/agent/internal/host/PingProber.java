package io.wgfabric.agent.internal.host;

import io.wgfabric.api.net.Address;
import java.io.IOException;
import java.time.Duration;

/**
 * Pings a node through its tunnel, which tests WireGuard at both ends. Without raw socket permission, the JDK connects
 * to the TCP echo port instead and treats a refused connection as a reply. Thread-safe.
 */
public final class PingProber {
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Three timeouts outlast the 5 s after which WireGuard repeats a lost handshake. */
    public static final int ATTEMPTS = 3;

    private PingProber() {}

    /** Sends one ping and returns whether it was answered. */
    public static boolean isAnswered(Address address) {
        try {
            return address.toInetAddress().isReachable((int) TIMEOUT.toMillis());
        } catch (IOException e) {
            return false;
        }
    }
}
