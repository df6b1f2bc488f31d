package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The observed state of a peer, as reported by WireGuard.
 *
 * @param endpoint the current endpoint, configured or learned from received packets; null if unknown
 * @param lastHandshake the time of the latest handshake since the peer was added, or null if none; the kernel backend
 *     reports whole seconds
 */
public record ObservedPeerState(
        Set<Prefix> allowedIps,
        @Nullable Endpoint endpoint,
        int keepaliveSeconds,
        @Nullable Instant lastHandshake,
        long receivedBytes,
        long sentBytes,
        PresharedKey presharedKey) {

    /** The age after which WireGuard stops using a session (REJECT_AFTER_TIME). */
    public static final Duration SESSION_LIFETIME = Duration.ofMinutes(3);

    /** REKEY_AFTER_TIME, plus the time for a keepalive to trigger the handshake and for one retry. */
    private static final Duration RENEWED_WITHIN = Duration.ofSeconds(140);

    public ObservedPeerState {
        allowedIps = Collections.unmodifiableSet(new TreeSet<>(allowedIps));
    }

    /** Creates a peer without a PSK. */
    public ObservedPeerState(
            Set<Prefix> allowedIps,
            @Nullable Endpoint endpoint,
            int keepaliveSeconds,
            @Nullable Instant lastHandshake,
            long receivedBytes,
            long sentBytes) {
        this(allowedIps, endpoint, keepaliveSeconds, lastHandshake, receivedBytes, sentBytes, PresharedKey.NONE);
    }

    /** Returns the endpoint, or null if there is none or it is the agent's proxy on the loopback interface. */
    public @Nullable Endpoint remoteEndpoint() {
        return endpoint == null || endpoint.address().isLoopback() ? null : endpoint;
    }

    /** Returns whether the session from the latest handshake can still carry packets. */
    public boolean isLive(Instant now) {
        return lastHandshake != null && !lastHandshake.plus(SESSION_LIFETIME).isBefore(now);
    }

    /** Returns whether WireGuard would have completed another handshake by now if the tunnel is in use. */
    public boolean needsHandshake(Instant now) {
        return lastHandshake == null || lastHandshake.plus(RENEWED_WITHIN).isBefore(now);
    }
}
